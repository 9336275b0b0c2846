import type { Io } from '../io.ts'

/** Makes the Python environment where there is none to use, and returns a description of the Python. */
export async function preparePython(python: string | null, io: Io): Promise<string> {
  const { describePython, pythonCommand } = await import('@celeriac/worker/python')
  const { command } = await pythonCommand({ python, algorithmsDir: null }, (line) => io.err(line))
  return describePython(command)
}
