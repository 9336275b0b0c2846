/**
 * Removes uploads that nothing names: those whose run or data set was never stored, and the files of data sets that were
 * replaced or deleted. They are found by notes in the database and never by looking, because the store may be shared.
 * Files of data sets are named after their content, so another installation may use the same one: they go only on request.
 */
import { type ArtifactLayout, hasFolder } from '@celeriac/artifacts'
import type { LooseFile, Store } from '@celeriac/core'
import { newId } from '@celeriac/runtime'
import { discardUpload } from '@celeriac/workflows'
import { removeUnusedFile } from '../datasets/remove-dataset.ts'

/** No request takes this long from a file to the row that names it. */
export const looseForMs = 86_400_000

/** Every upload passes through this folder. Without it the store is not mounted, and would only seem to be empty. */
export const hasUploads = (artifacts: ArtifactLayout): Promise<boolean> =>
  hasFolder(artifacts, 'datasets').catch(() => false)

/** Returns false if the file stays for a run that was pinned to it. */
export async function removeLooseFile(
  { kind, key }: LooseFile,
  { store, artifacts }: { readonly store: Store; readonly artifacts: ArtifactLayout },
): Promise<boolean> {
  if (kind === 'dataset') return removeUnusedFile(key, { store, artifacts, newId })
  await discardUpload(key, artifacts)
  return true
}
