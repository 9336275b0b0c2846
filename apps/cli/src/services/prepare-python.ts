import type { DeferredPython } from '@celeriac/worker/python'
import type { Io } from '../io.ts'
import type { StandaloneConfig } from './standalone-config.ts'

/** Makes the Python environment where there is none to use, and returns a description of the Python. */
export async function preparePython(python: string | null, io: Io): Promise<string> {
  const { describePython, pythonCommand } = await import('@celeriac/worker/python')
  const { command } = await pythonCommand({ python, algorithmsDir: null }, (line) => io.err(line))
  return describePython(command)
}

/**
 * Plain tasks need no Python, so `standalone` creates a missing environment only when it is first needed. Custom executors
 * and compute platforms are given the interpreter at their start, so they cannot wait.
 */
export async function prepareOrDeferPython(
  { python, executor, platforms }: Pick<StandaloneConfig, 'python' | 'executor' | 'platforms'>,
  io: Io,
): Promise<{ readonly note: string; readonly deferredPython?: DeferredPython }> {
  const { deferPython, findReadyPython } = await import('@celeriac/worker/python')
  const ready = python ?? (await findReadyPython())
  if (ready !== null || platforms !== null || Object.keys(executor).length > 0)
    return { note: `using ${await preparePython(ready, io)}` }
  return {
    note: 'the Python environment for DAGs is created when it is first needed',
    deferredPython: deferPython((line) => io.err(line)),
  }
}
