/**
 * A data set is removed: its row first, then the file, unless another data set has the same content or a run that was
 * pinned to it may be run again.
 *
 * An upload of the same content may come in between, and take the file for its own. So the file is put aside before it is
 * asked once more whether somebody uses it; `receiveDataset` looks for its file after it has written its row. One of the
 * two sees the other. What a process that dies here has put aside has the name of an unfinished upload, which
 * housekeeping collects.
 */
import { isBelow, pathOf, type ArtifactLayout, datasetsDirectory, incomingPrefix } from '@celeriac/artifacts'
import { AppError, type DatasetRecord, type Store } from '@celeriac/core'
import { access, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'

export interface RemoveDeps {
  readonly store: Pick<Store, 'deleteDataset' | 'isDatasetFileUsed'>
  readonly artifacts: ArtifactLayout
  readonly newId: () => string
}

/** Gives the data set as it was. Throws NOT_FOUND_DATASET. */
export async function removeDataset(id: number, deps: RemoveDeps): Promise<DatasetRecord> {
  const dataset = await deps.store.deleteDataset(id)
  if (dataset === null)
    throw new AppError('NOT_FOUND_DATASET', 'there is no such data set', { details: { id } })
  await removeUnusedFile(dataset.uri, deps)
  return dataset
}

/** Returns false if the file stays because it is used. */
export async function removeUnusedFile(
  uri: string,
  { store, artifacts, newId }: RemoveDeps,
): Promise<boolean> {
  if (!isBelow(artifacts.root, uri)) return true
  if (await store.isDatasetFileUsed(uri)) return false
  const directory = dirname(pathOf(uri))
  const aside = join(datasetsDirectory(artifacts), `${incomingPrefix}${newId()}`)
  try {
    await rename(directory, aside)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return true
    throw error
  }
  // Without an answer of the database the file counts as used.
  const isUsed = await store.isDatasetFileUsed(uri).catch(() => true)
  if (isUsed) await rename(aside, directory)
  else await rm(aside, { recursive: true, force: true })
  return !isUsed
}

/**
 * The other half, for an upload that has written its row: throws STORE_UNAVAILABLE, and takes the row back, when a removal
 * has put the file aside that this upload found in its place.
 */
export async function requireFileOf(
  { id, uri }: DatasetRecord,
  { store }: { readonly store: Pick<Store, 'deleteDataset'> },
): Promise<void> {
  const isThere = await access(pathOf(uri)).then(
    () => true,
    () => false,
  )
  if (isThere) return
  await store.deleteDataset(id)
  throw new AppError('STORE_UNAVAILABLE', 'the same content was removed at this moment: upload it again', {
    details: { id },
  })
}
