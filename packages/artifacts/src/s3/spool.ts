import { createReadStream } from 'node:fs'
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ArtifactStore, Draft } from '../artifact-store.ts'

const prefix = 'celeriac-spool-'
const abandonedAfterMs = 24 * 3_600_000

/** A draft in the temporary directory, for a store that is not on this machine. */
export async function createSpool(store: Pick<ArtifactStore, 'head' | 'upload'>): Promise<Draft> {
  // If the store is unreachable, the sender should hear so before sending gigabytes.
  await store.head('')
  await removeAbandonedSpools()
  const path = await mkdtemp(join(tmpdir(), prefix))
  const discard = (): Promise<void> => rm(path, { recursive: true, force: true })
  async function publish(folder: string): Promise<void> {
    for (const name of await readdir(path, { recursive: true })) {
      const [file, key] = [join(path, name), `${folder}/${name}`]
      const stats = await stat(file)
      if (stats.isFile() && (await store.head(key)) === null)
        await store.upload(key, createReadStream(file, { highWaterMark: 1024 ** 2 }), stats.size)
    }
    await discard()
  }
  return { path, publish, discard }
}

/** A killed process leaves its spool behind. Spools of other users cannot be removed, and stay. */
async function removeAbandonedSpools(): Promise<void> {
  for (const name of await readdir(tmpdir())) {
    if (!name.startsWith(prefix)) continue
    const path = join(tmpdir(), name)
    const stats = await stat(path).catch(() => null)
    if (stats !== null && Date.now() - stats.mtimeMs > abandonedAfterMs)
      await rm(path, { recursive: true, force: true }).catch(() => undefined)
  }
}
