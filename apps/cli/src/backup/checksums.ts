/** The file `SHA256SUMS` of a backup, in the format that `sha256sum --check` reads. */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { open, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { CliFault } from '../cli-fault.ts'
import { unlessGone, walk } from './file-tree.ts'

export const checksumsName = 'SHA256SUMS'

/** Files whose names would need escaping are not listed. Celeriac writes none. */
export async function writeChecksums(folder: string, parts: readonly string[]): Promise<void> {
  async function* paths(): AsyncGenerator<string> {
    for (const part of parts)
      for await (const { path, stats } of walk(folder, part))
        if (stats.isFile() && !/[\r\n\\]/.test(path)) yield path
  }
  const lineOf = async (path: string): Promise<string> => `${await hashFile(join(folder, path))}  ${path}\n`
  await writeFile(join(folder, checksumsName), Readable.from(paths()).map(lineOf, { concurrency: 8 }))
}

/** Returns false if the backup has no checksums. Throws for the first file that is missing or has changed. */
export async function verifyChecksums(folder: string): Promise<boolean> {
  const list = await unlessGone(open(join(folder, checksumsName)))
  if (list === null) return false
  try {
    for await (const line of list.readLines()) {
      const path = join(folder, line.slice(66))
      const actual = await unlessGone(hashFile(path))
      if (actual !== line.slice(0, 64))
        throw new CliFault(
          'invalid',
          `${path} ${actual === null ? 'is missing' : 'has changed since the backup'}`,
        )
    }
    return true
  } finally {
    await list.close()
  }
}

async function hashFile(path: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer)
  return hash.digest('hex')
}
