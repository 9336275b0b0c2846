import type { TarEntry } from '@celeriac/artifacts'
import { constants, createReadStream } from 'node:fs'
import { access, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { requireReadableFile } from '../check-paths.ts'
import { CliFault } from '../cli-fault.ts'

export interface ModelFile {
  readonly bytes: number
  /** False for a pipe, and for a directory, whose archive adds headers to the bytes of its files. */
  readonly isSizeExact: boolean
  chunks(): AsyncIterable<Uint8Array>
}

/** What is sent for a path: a file as it is, and a model directory of MLflow as a tar archive. */
export async function openModelFile(path: string): Promise<ModelFile> {
  const found = await stat(path)
  if (!found.isDirectory()) {
    await requireReadableFile(path)
    return { bytes: found.size, isSizeExact: found.isFile(), chunks: () => createReadStream(path) }
  }
  // A mistyped path must not send a whole project to the server.
  if (!(await readdir(path)).includes('MLmodel'))
    throw new CliFault(
      'invalid',
      `${path} has no MLmodel file; pass an MLflow model directory or a model file`,
    )
  const sizes = new Map<string, number>()
  for (const name of (await readdir(path, { recursive: true })).toSorted()) {
    await access(join(path, name), constants.R_OK)
    const entry = await stat(join(path, name))
    if (entry.isFile()) sizes.set(name, entry.size)
  }
  const { tarArchive } = await import('@celeriac/artifacts')
  const bytes = [...sizes.values()].reduce((sum, size) => sum + size, 0)
  return { bytes, isSizeExact: false, chunks: () => tarArchive(entriesOf(path, sizes)) }
}

function* entriesOf(directory: string, sizes: ReadonlyMap<string, number>): Generator<TarEntry> {
  for (const [path, size] of sizes) yield { path, size, content: createReadStream(join(directory, path)) }
}
