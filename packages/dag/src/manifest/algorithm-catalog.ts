import type { AlgorithmManifest } from './manifest.ts'

/** The algorithms that documents may name. Immutable. */
export interface AlgorithmCatalog {
  /** Finds an algorithm by its full name, its `plain_name`, or its full name without `algo_local_`. */
  get(name: string): AlgorithmManifest | undefined
  /** The name to show and to write into new documents. An unknown name is returned as it is. */
  plainName(name: string): string
  /** All full names, hidden ones too, in alphabetical order. */
  names(): readonly string[]
  /** All manifests, hidden ones too, in alphabetical order of their names. */
  all(): readonly AlgorithmManifest[]
}

export const shortAlgorithmName = (algoName: string): string => algoName.replace(/^algo_local_/, '')

/**
 * A catalog of these manifests. Of two with the same name the first counts (the loader refuses such pairs). A plain name
 * takes precedence over a short one, so that installing `algo_local_split` does not change what `split` means.
 */
export function createAlgorithmCatalog(manifests: readonly AlgorithmManifest[]): AlgorithmCatalog {
  const byName = new Map<string, AlgorithmManifest>()
  const claim = (name: string | undefined, manifest: AlgorithmManifest): void => {
    if (name !== undefined && !byName.has(name)) byName.set(name, manifest)
  }
  for (const manifest of manifests) claim(manifest.algo_name, manifest)
  const distinct = [...byName.values()]
  const names = [...byName.keys()].toSorted()
  const sorted = names.flatMap((name) => byName.get(name) ?? [])
  for (const manifest of distinct) claim(manifest.plain_name, manifest)
  for (const manifest of distinct) claim(shortAlgorithmName(manifest.algo_name), manifest)
  const plainName = (name: string): string => {
    const manifest = byName.get(name)
    if (manifest === undefined) return name
    const wanted = manifest.plain_name ?? shortAlgorithmName(manifest.algo_name)
    return byName.get(wanted) === manifest ? wanted : manifest.algo_name
  }
  return { get: (name) => byName.get(name), plainName, names: () => names, all: () => sorted }
}

/** The names to suggest for a misspelt one, in the style in which it was written. */
export const namesLike = (
  written: string,
  algorithms: AlgorithmCatalog,
  manifests: readonly AlgorithmManifest[] = algorithms.all(),
): readonly string[] =>
  manifests
    .filter(({ hidden }) => !hidden)
    .flatMap(({ algo_name: name }) =>
      written.startsWith('algo_') ? [name] : [algorithms.plainName(name), shortAlgorithmName(name)],
    )
