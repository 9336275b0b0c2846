/**
 * An object store cannot put a file aside by renaming it. Instead, a removal writes a tombstone, asks the database whether
 * the file is used, deletes it, and then deletes the tombstone. An upload writes its row, waits until no tombstone is left,
 * and then looks for its file. Either the removal sees the row, or the upload sees that the file is gone.
 */
import { type ArtifactStore, isObjectStore, objectAt, parentOf } from '@celeriac/artifacts'
import { setTimeout as sleep } from 'node:timers/promises'

/** The tombstone of a process that died expires. A live one must start deleting well before that. */
const expiresAfterMs = 15 * 60_000
const deleteWithinMs = 60_000
const [polls, pollMs] = [10, 200]

const tombstonesOf = (folder: string): string => `${folder}.removing`

/** Returns false if the folder stays. If the deletion fails, the tombstone stays, because the request may still arrive. */
export async function deleteBehindTombstone(
  datasets: ArtifactStore,
  { folder, id }: { readonly folder: string; readonly id: string },
  isUsed: () => Promise<boolean>,
): Promise<boolean> {
  const [tombstone, startedAt] = [`${tombstonesOf(folder)}/${id}`, Date.now()]
  await datasets.put(tombstone, '')
  const mayDelete = !(await isUsed()) && Date.now() - startedAt < deleteWithinMs
  if (mayDelete) await datasets.delete(folder)
  await datasets.deleteObjects([tombstone])
  return mayDelete
}

/** Waits briefly for removals of a data set's file. Returns false if one is still under way. */
export async function waitForRemovals(uri: string): Promise<boolean> {
  if (!isObjectStore(uri)) return true
  const { store, key } = objectAt(parentOf(uri))
  for (let poll = 0; poll < polls; poll += 1) {
    let isRemoving = false
    for await (const { modifiedAt } of store.listObjects(tombstonesOf(key)))
      isRemoving ||= Date.now() - modifiedAt < expiresAfterMs
    if (!isRemoving) return true
    await sleep(pollMs)
  }
  return false
}
