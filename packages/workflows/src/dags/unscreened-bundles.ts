/** Files that git ignores must stay hidden from viewers when somebody pulls a stored version, edits it and publishes it. */
import { readBundle, type ArtifactLayout } from '@celeriac/artifacts'
import type { DagPlan, Store } from '@celeriac/core'

export const listBundles = ({ operators }: DagPlan): string[] =>
  operators.flatMap(({ params: { bundle } }) => (typeof bundle === 'string' ? bundle : []))

/** Marks each of the new bundles that has a path which, among the earlier bundles, only unscreened ones have. */
export async function inheritUnscreened(
  ids: ReadonlySet<string>,
  earlier: ReadonlySet<string>,
  { store, artifacts }: { readonly store: Store; readonly artifacts: ArtifactLayout },
): Promise<void> {
  const listPaths = async (id: string): Promise<string[]> =>
    Object.keys((await readBundle(artifacts, id)) ?? {})
  const suspects = new Set<string>()
  const screened: string[] = []
  for (const id of earlier)
    if (await store.isUnscreenedBundle(id)) for (const path of await listPaths(id)) suspects.add(path)
    else screened.push(id)
  if (suspects.size === 0) return
  for (const id of screened) for (const path of await listPaths(id)) suspects.delete(path)
  for (const id of ids)
    if (!earlier.has(id) && (await listPaths(id)).some((path) => suspects.has(path)))
      await store.addUnscreenedBundle(id)
}
