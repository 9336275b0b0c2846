import type { Io } from '../io.ts'

/** Makes the Python environment where there is none to use, and says so: it takes a minute, and happens once. */
export async function preparePython(python: string | null, io: Io): Promise<void> {
  const { pythonCommand } = await import('@celeriac/worker/python')
  await pythonCommand({ python, algorithmsDir: null }, (line) => io.err(line))
}
