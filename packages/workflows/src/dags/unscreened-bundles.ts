/** Files that git ignores must stay hidden from viewers when somebody pulls a stored version, edits it and publishes it. */
import { readBundle, type ArtifactLayout } from '@celeriac/artifacts'
import type { DagPlan, Store } from '@celeriac/core'
import { isDeepStrictEqual } from 'node:util'

export const listBundles = ({ operators }: DagPlan): string[] =>
  operators.flatMap(({ params: { bundle } }) => (typeof bundle === 'string' ? bundle : []))

/** Marks each of the new bundles that repeats a file of an unscreened one among the earlier bundles. */
export async function inheritUnscreened(
  ids: ReadonlySet<string>,
  earlier: ReadonlySet<string>,
  { store, artifacts }: { readonly store: Store; readonly artifacts: ArtifactLayout },
): Promise<void> {
  for (const earlierId of earlier) {
    if (!(await store.isUnscreenedBundle(earlierId))) continue
    const suspects = Object.values((await readBundle(artifacts, earlierId)) ?? {})
    for (const id of ids) {
      if (earlier.has(id)) continue
      const files = Object.values((await readBundle(artifacts, id)) ?? {})
      if (files.some((file) => file !== '' && suspects.some((suspect) => isDeepStrictEqual(suspect, file))))
        await store.addUnscreenedBundle(id)
    }
  }
}
