import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect } from 'vitest'
import { root } from '../support/processes.ts'

/** Runs a program of this folder, and fails the test with its output unless it succeeds. */
export async function runProgram([file, ...args]: string[], signal: AbortSignal, env = {}): Promise<void> {
  const program = [
    '--conditions=@celeriac/source',
    '--import',
    'tsx',
    join(import.meta.dirname, file),
    ...args,
  ]
  const child = spawn(process.execPath, program, {
    cwd: root,
    detached: true,
    env: { ...process.env, ...env },
  })
  // After a timeout, its services must end with it.
  signal.addEventListener('abort', () => child.exitCode === null && process.kill(-child.pid!, 'SIGKILL'))
  const [[code], ...output] = await Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)])
  expect(code, output.join('\n')).toBe(0)
}
