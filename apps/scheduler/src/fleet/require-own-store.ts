import { checkArtifactStore, holdsStore, isObjectStore } from '@celeriac/artifacts'
import { AppError, type Store } from '@celeriac/core'

/**
 * Throws CONFIG_INVALID for a bucket that cannot be used, and for an empty prefix beside a database that is in use. Every
 * prefix of a bucket exists, so a typing error would otherwise start a second store, and the workers would follow.
 */
export async function requireOwnStore(
  root: string,
  database: Pick<Store, 'listRuns' | 'listDatasets'>,
): Promise<void> {
  if (!isObjectStore(root)) return
  await checkArtifactStore(root)
  // Read the database first: a scheduler that starts at the same time writes the store's id before it accepts work.
  const pages = [await database.listRuns({ limit: 1 }), await database.listDatasets({ limit: 1 })]
  if (pages.every(({ items }) => items.length === 0) || (await holdsStore(root))) return
  const message = `${root} is empty, but the database has runs or data sets; correct the URL, or move their files with celeriac store copy. To start without them, upload any short text as ${root}/.store-id`
  throw new AppError('CONFIG_INVALID', 'the artifact store does not belong to this database', {
    details: { problems: [{ setting: 'artifactUrl', source: 'CELERIAC_ARTIFACT_URL', message }] },
  })
}
