// What differs between systems, for the scripts that run before packages/runtime/src/system.ts is compiled.
import { win32 } from 'node:path'

/** The program and arguments that run npm without a shell. On Windows, `npm` is a .cmd file that needs one. */
export function npmCommand(args, { env, execPath, platform } = process) {
  const script = env.npm_execpath ?? ''
  // pnpm and Yarn set this variable to themselves.
  if (win32.basename(script) === 'npm-cli.js') return [execPath, [script, ...args]]
  if (platform !== 'win32') return ['npm', args]
  return [execPath, [win32.join(execPath, '../node_modules/npm/bin/npm-cli.js'), ...args]]
}

/** Ends the process on Windows, before anything is installed in vain. */
export function requireOperatorSystem(command) {
  if (process.platform !== 'win32') return
  console.error(`${command} needs Linux or macOS, because operators do not run on Windows.`)
  console.error('next: install WSL with `wsl --install`, and run the command there')
  process.exit(69)
}

/** Whether npm installs this entry of the lock file here. */
export const isForThisSystem = ({ os, cpu }) =>
  (os?.includes(process.platform) ?? true) && (cpu?.includes(process.arch) ?? true)
