/** The answers that the upload dialog proposes. The user sees each one before it is applied. */
import type { DatasetView, WorkbookPreviewView } from '@celeriac/contracts/http'

type Sheets = WorkbookPreviewView['sheets']
type Columns = DatasetView['columns']

/** `wanted` is a name or a number. Without a match, the first visible sheet that has a table beats a cover sheet. */
export function guessSheet(sheets: Sheets, wanted: string | null | undefined): string | undefined {
  const visible = sheets.filter((sheet) => sheet.is_visible)
  const hasTable = ({ rows }: Sheets[number]): boolean =>
    rows.filter((row) => row.filter(Boolean).length > 1).length > 1
  const named = sheets.find(({ name }) => name === wanted) ?? sheets[Number(wanted) - 1]
  return (named ?? visible.find(hasTable) ?? visible.find(({ rows }) => rows.length > 0) ?? visible[0])?.name
}

export const listMissing = (columns: Columns, from: Columns): Columns => {
  const names = new Set(from.map(({ name }) => name))
  return columns.filter(({ name }) => !names.has(name))
}

const simplify = (name: string): string => name.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '')

/** Maps each lost column to the new one that most resembles it: by its name, then its type, then its position. */
export function guessRenames(before: Columns, after: Columns): ReadonlyMap<string, string> {
  const added = listMissing(after, before).slice(0, 100)
  const pairs = listMissing(before, after)
    .slice(0, 100)
    .flatMap((old) =>
      added.map((now) => {
        const [a, b] = [simplify(old.name), simplify(now.name)]
        const likeness = a === b ? 4 : a !== '' && b !== '' && (a.includes(b) || b.includes(a)) ? 2 : 0
        const nearness = 1 / (1 + Math.abs(before.indexOf(old) - after.indexOf(now)))
        return { old: old.name, now: now.name, score: likeness + Number(old.type === now.type) + nearness }
      }),
    )
  const guesses = new Map<string, string>()
  // A score below 1 means that the columns share neither name, type nor position.
  for (const { old, now, score } of pairs.toSorted((a, b) => b.score - a.score))
    if (score >= 1 && !guesses.has(old) && ![...guesses.values()].includes(now)) guesses.set(old, now)
  return guesses
}
