import { killGroup } from '@celeriac/runtime/system'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import type { FileLock } from './file-lock.ts'

/** What pip says of each package that it gets: `Downloading numpy-2.4.6-cp311-….whl (16.6 MB)`; `Processing` a file of this machine. */
const wheel =
  /^\s*(Downloading|Using cached|Processing) (?:\S*\/)?([^\s/-]+)-([^\s-]+)-\S+\.whl(?!\.)(?: \(([\d.]+ [kMG]?B)\))?/

/** One line for each package, as it comes. Pure, but for what it has counted. */
export function pipProgress(pinned: number, log: (line: string) => void): (line: string) => void {
  const seen = new Set<string>()
  let total = pinned
  return (line) => {
    if (/^Ignoring \S+: markers /.test(line)) total -= 1
    const [, how, name = '', version = '', size] = wheel.exec(line) ?? []
    if (name !== '' && !seen.has(name)) {
      seen.add(name)
      const facts = [how === 'Using cached' ? 'cached' : null, size ?? null].filter((fact) => fact !== null)
      log(`  ${seen.size}/${total} ${name} ${version}${facts.length === 0 ? '' : ` (${facts.join(', ')})`}`)
    }
    if (line.startsWith('Installing collected packages')) log('  unpacking')
  }
}

/** Installs what the files pin, as wheels only: nothing is compiled here. */
export async function installPackages(
  python: string,
  files: readonly string[],
  { lock, log }: { readonly lock: FileLock; readonly log: (line: string) => void },
): Promise<void> {
  const texts = await Promise.all(files.map((file) => readFile(file, 'utf8')))
  const total = texts.flatMap((text) => text.split('\n')).filter((line) => line.includes('==')).length
  const pip = ['-m', 'pip', 'install', '--disable-pip-version-check', '--no-input', '--progress-bar', 'off']
  const from = files.flatMap((file) => ['--requirement', file])
  await runPython(python, [...pip, '--retries', '2', '--only-binary', ':all:', ...from], {
    lock,
    onLine: pipProgress(total, log),
  })
}

/** Rejects with the last of what the command printed. */
export async function runPython(
  python: string,
  args: readonly string[],
  { lock, onLine }: { readonly lock?: FileLock; readonly onLine?: (line: string) => void } = {},
): Promise<string> {
  const stopping = lock?.signal
  stopping?.throwIfAborted()
  // In a group of its own, it can be killed with its children, and Ctrl-C does not look like a failed build.
  const detached = stopping !== undefined
  const child = spawn(python, args, { stdio: ['ignore', 'pipe', 'pipe', lock?.fd], detached })
  const kill = (): void => {
    if (child.pid !== undefined) killGroup(child.pid)
  }
  stopping?.addEventListener('abort', kill)
  child.once('close', () => stopping?.removeEventListener('abort', kill))
  const output: string[] = []
  const errors: string[] = []
  if (child.stdout === null || child.stderr === null) throw new Error('the pipes of the command are missing')
  createInterface({ input: child.stdout }).on('line', (line) => {
    output.push(line)
    onLine?.(line)
  })
  createInterface({ input: child.stderr }).on('line', (line) => errors.push(line))
  const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null]
  if (code === 0) return output.join('\n')
  const said = (errors.some((line) => line.trim() !== '') ? errors : output).filter(
    (line) => line.trim() !== '',
  )
  throw new Error(said.slice(-3).join(' | ') || `${python} ended with ${signal ?? code}`)
}
