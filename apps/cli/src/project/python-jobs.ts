import { builtinAlgorithmsDir } from '@celeriac/runtime'
import { spawn, type ChildProcessByStdio } from 'node:child_process'
import path from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { CliFault } from '../cli-fault.ts'
import type { Target } from './project-file.ts'

export const findPythonSources = (): string => path.resolve(builtinAlgorithmsDir(), '../..')

export function compilerEnvironment(target: Target | null): NodeJS.ProcessEnv {
  const searched = [findPythonSources(), process.env['PYTHONPATH']].filter(Boolean)
  return {
    // A loop over a set would otherwise give another document each time.
    PYTHONHASHSEED: '0',
    ...process.env,
    PYTHONPATH: searched.join(path.delimiter),
    CELERIAC_TARGET: target?.name,
  }
}

/** Runs a job of `celeriac/sdk/folder` in one interpreter, and yields its results. Throws unless the job has finished. */
export async function* runPythonJob<Result>(
  python: string,
  job: 'compile' | 'check' | 'pack',
  request: object,
  target: Target | null = null,
): AsyncGenerator<Result> {
  // The user's PYTHONPATH or an editable install may lead into the project, whose code the packer must not run.
  const isIsolated = job === 'pack'
  const child = spawn(python, ['-P', ...(isIsolated ? ['-S'] : []), '-m', 'celeriac.sdk.folder', job], {
    env: { ...compilerEnvironment(target), ...(isIsolated && { PYTHONPATH: findPythonSources() }) },
    stdio: ['pipe', 'pipe', job === 'compile' ? 'inherit' : 'pipe'],
  }) as ChildProcessByStdio<Writable, Readable, Readable | null>
  const said = child.stderr && text(child.stderr).catch(() => '')
  const ended = new Promise((resolve) => child.on('error', resolve).on('exit', resolve))
  // A broken pipe means that Python has ended, which is reported below.
  child.stdin.on('error', () => undefined).end(JSON.stringify(request))
  for await (const line of createInterface({ input: child.stdout }))
    // A wrapper or a sitecustomize may print before the job starts.
    if (line.startsWith('{"')) yield JSON.parse(line) as Result
  if ((await ended) === 0) return
  const cause = (await said)?.trim().split('\n').at(-1)
  throw new CliFault('usage', `${python} did not ${job} the files${cause ? `: ${cause}` : ''}`, {
    hint: 'set CELERIAC_PYTHON to a working Python 3.11 or newer',
  })
}
