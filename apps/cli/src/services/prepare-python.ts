import type { Io } from '../io.ts'

/** Makes the Python environment where there is none to use, and says which Python is used. */
export async function preparePython(python: string | null, io: Io): Promise<void> {
  const { describePython, pythonCommand } = await import('@celeriac/worker/python')
  const { command } = await pythonCommand({ python, algorithmsDir: null }, (line) => io.err(line))
  io.err(`using ${await describePython(command)}`)
}
