/**
 * The cache is a folder of small files, each of which holds the URI of an attempt. Workers write them, and they are of
 * no use once retention has removed that attempt.
 */
import { isBelow, pathOf, type ArtifactLayout } from '@celeriac/artifacts'
import { access, opendir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'

const pointerName = /^[0-9a-f]{64}(\.[0-9a-f]{16})?$/

/** A pointer that a worker renews in the same moment may go too, which costs one miss. */
export async function removeDeadCachePointers({ root }: ArtifactLayout, signal: AbortSignal): Promise<void> {
  const folder = join(pathOf(root), 'cache')
  for await (const entry of (await unlessMissing(opendir(folder))) ?? []) {
    signal.throwIfAborted()
    if (!entry.isFile() || !pointerName.test(entry.name)) continue
    const path = join(folder, entry.name)
    const uri = (await unlessMissing(readFile(path, 'utf8'))) ?? ''
    if (isBelow(root, uri) && (await unlessMissing(access(pathOf(uri)))) !== null) continue
    await rm(path, { force: true })
  }
}

const unlessMissing = <T>(work: Promise<T>): Promise<T | null> =>
  work.catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  })
