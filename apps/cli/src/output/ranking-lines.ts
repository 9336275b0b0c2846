import type { RankingView } from '@celeriac/contracts/http'
import { usePlainNames } from './algorithm-name.ts'
import { legible, oneLine } from './legible.ts'
import { renderTable, type TableRoom } from './table.ts'

const standings = {
  best: 'best',
  within_noise: 'within noise of the best',
  worse: 'worse',
  better: 'better than every algorithm',
  failed: 'failed',
} as const

const formatScore = (value: number | null): string =>
  value === null ? '' : value !== 0 && Math.abs(value) < 1e-4 ? value.toExponential(2) : value.toFixed(4)

export const describeImportance = (columns: RankingView['important_columns']): string =>
  columns.map(({ column, share }) => `${legible(column)} ${Math.round(share * 100)} %`).join(', ')

export function* rankingLines(
  { metric, folds, entries, withheld, important_columns: columns }: RankingView,
  io: TableRoom,
): Generator<string> {
  if (withheld === true) return yield 'no ranking: copies of rows inflate the scores; deduplicate first'
  yield `ranking on ${folds} folds of the training rows:`
  yield renderTable<RankingView['entries'][number]>(
    [
      { title: 'algorithm', value: ({ algorithm }) => oneLine(algorithm) },
      { title: oneLine(metric), align: 'right', value: ({ score }) => formatScore(score) },
      { title: '± (95 %)', align: 'right', value: ({ margin }) => formatScore(margin) },
      { title: '', value: ({ standing }) => standings[standing] },
    ],
    entries,
    io,
  )
  for (const { algorithm, error } of entries)
    if (error !== undefined) yield oneLine(`${algorithm} failed: ${usePlainNames(error)}`)
  if (columns.length > 0) yield `columns that matter: ${describeImportance(columns)}`
}
