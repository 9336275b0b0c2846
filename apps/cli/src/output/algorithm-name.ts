import { builtinAlgorithmsDir } from '@celeriac/runtime/config'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Column } from './table.ts'

/** Returns the plain name for a full one in an API response. It reads one manifest, since loading the catalog is slow. */
export function readPlainName(algoName: string): string {
  const file = join(builtinAlgorithmsDir(), `${algoName}.json`)
  const manifest =
    /^algo_\w+$/.test(algoName) && existsSync(file)
      ? (JSON.parse(readFileSync(file, 'utf8')) as { readonly plain_name?: string })
      : {}
  return manifest.plain_name ?? algoName.replace(/^algo_local_/, '')
}

const plainParams: Readonly<Record<string, string>> = {
  pre_value: 'positive',
  x_cols: 'features',
  y_col: 'target',
}

/** A worker's note on the names above, which says nothing once they are replaced. */
const aliasNote = /(?:pre_value|x_cols|y_col) is also called \w+(?:; )?/g

/** Workers and servers give built-in algorithms and parameters their internal names. A name in quotes is the user's own text, and stays. */
export const usePlainNames = (message: string): string =>
  message
    .replaceAll(aliasNote, '')
    .replace(/ \(\)$|; (?=\)$)/, '')
    .replaceAll(
      /(?<![\w"'/.])(?:algo_(?:local|dc)_\w+|(?:pre_value|x_cols|y_col)\b)/g,
      (name) => plainParams[name] ?? readPlainName(name),
    )

/** `nameOf` gives an algorithm or a Celery task. Thousands of rows share a few names, so each is read once. */
export function algorithmColumn<Row>(nameOf: (row: Row) => string): Column<Row> {
  const known = new Map<string, string>()
  const value = (row: Row): string => {
    const name = nameOf(row)
    const plain = known.get(name) ?? readPlainName(name)
    known.set(name, plain)
    return plain
  }
  return { title: 'algorithm', value, shrinksTo: 10 }
}
