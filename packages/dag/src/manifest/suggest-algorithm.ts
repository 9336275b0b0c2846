import type { AlgorithmCatalog } from './algorithm-catalog.ts'
import type { AlgorithmManifest } from './manifest.ts'

const longestName = 200
/** scikit-learn ends most names with these, so they do not tell algorithms apart. */
const fillers: ReadonlySet<string> = new Set(['classifier', 'regressor'])

const splitWords = (text: string): string[] =>
  text
    .replaceAll(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, ' ')
    .toLowerCase()
    .split(/[^\p{L}\p{N}]+/u)
    .filter((word) => word !== '' && !fillers.has(word))

/**
 * Finds the algorithm that another tool calls `name`, such as `read_csv` or `RandomForestClassifier`. Every word must be in
 * its name, its title or its palette words. Local algorithms and then short names take precedence. Returns the plain name.
 */
export function suggestAlgorithm(
  name: string,
  catalog: AlgorithmCatalog,
  candidates: readonly AlgorithmManifest[] = catalog.all(),
): string | undefined {
  const wanted = name.length > longestName ? [] : splitWords(name)
  if (wanted.length === 0) return undefined
  const matches = candidates.filter(({ algo_name: fullName, en_name: title, palette, hidden }) => {
    const words = splitWords([catalog.plainName(fullName), title, ...(palette?.words ?? [])].join(' '))
    return !hidden && wanted.every((word) => words.includes(word))
  })
  const local = matches.filter(({ executor }) => executor === 'local')
  return (local.length > 0 ? local : matches)
    .map(({ algo_name: fullName }) => catalog.plainName(fullName))
    .toSorted((a, b) => a.length - b.length)[0]
}
