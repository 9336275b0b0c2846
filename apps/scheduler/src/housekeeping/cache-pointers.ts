/**
 * The cache is a folder of small files, each of which holds a reference to an attempt. Workers write them, and they are of
 * no use once retention has removed that attempt.
 */
import { type ArtifactLayout, exists, keyOf, openStore, ReferenceResolver } from '@celeriac/artifacts'

const pointersAtOnce = 1_000
const pointerName = /^[0-9a-f]{64}(\.[0-9a-f]{16})?$/

/**
 * Where the listing has times, as in an object store, only pointers that were written before `writtenBefore` are read. A
 * pointer that a worker renews in the same moment may be deleted too, which costs one miss. Returns how many it deleted.
 */
export async function removeDeadCachePointers(
  artifacts: ArtifactLayout,
  signal: AbortSignal,
  writtenBefore = Number.POSITIVE_INFINITY,
): Promise<number> {
  const [store, resolver] = [openStore(artifacts.root), new ReferenceResolver(artifacts)]
  const dead: string[] = []
  let count = 0
  for await (const { key, name, isFolder, modifiedAt = Number.NEGATIVE_INFINITY } of store.list('cache/v2')) {
    signal.throwIfAborted()
    if (isFolder || !pointerName.test(name) || modifiedAt >= writtenBefore) continue
    const uri = await resolver.resolve((await store.get(key))?.toString() ?? '')
    if (keyOf(uri, artifacts) !== null && (await exists(uri))) continue
    dead.push(key)
    count += 1
    if (dead.length === pointersAtOnce) await store.deleteObjects(dead.splice(0))
  }
  await store.deleteObjects(dead)
  return count
}
