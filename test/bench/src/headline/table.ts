/** Turns the rounds of the headline benchmarks into a Markdown table. Pure. */
import { median } from '../tasks/report.ts'

export interface Row {
  readonly workload: string
  readonly peer: string
  readonly better: 'higher' | 'lower'
  /** One figure for each round, in the same order on both sides. */
  readonly ours: readonly number[]
  readonly theirs: readonly number[]
}

const [startMarker, endMarker] = ['<!-- headline -->', '<!-- /headline -->']

/** Keeps three significant digits, and every digit before the point. */
const roundFigure = (value: number): number =>
  value >= 100 ? Math.round(value) : Number(value.toPrecision(3))

const formatFigure = (value: number): string => value.toLocaleString('en-US', { minimumSignificantDigits: 3 })

function describeWinner({ better }: Row, ratio: number, roundRatios: readonly number[]): string {
  const isOurs = better === 'higher' ? ratio > 1 : ratio < 1
  const won = roundRatios.filter((each) => Math.sign(each - 1) === Math.sign(ratio - 1))
  if (ratio.toFixed(2) === '1.00' || 2 * won.length <= roundRatios.length)
    return `tie (${roundRatios.length} rounds)`
  return `${isOurs ? '**Celeriac**' : 'peer'} (${won.length} of ${roundRatios.length})`
}

function renderCells(row: Row): readonly string[] {
  // The ratio divides the rounded medians, so that a reader can check it.
  const [ours, theirs] = [roundFigure(median(row.ours)), roundFigure(median(row.theirs))]
  const ratio = ours / theirs
  const roundRatios = row.ours.map((figure, index) => figure / (row.theirs[index] ?? NaN))
  // That rounding can move the ratio just outside the range of the rounds.
  const spread = [Math.min(ratio, ...roundRatios), Math.max(ratio, ...roundRatios)]
  return [
    row.workload,
    formatFigure(ours),
    row.peer,
    formatFigure(theirs),
    ratio.toFixed(2),
    spread.map((bound) => bound.toFixed(2)).join('–'),
    describeWinner(row, ratio, roundRatios),
  ]
}

export const renderTable = (rows: readonly Row[]): string =>
  [
    ['Workload', 'Celeriac', 'Peer', "Peer's figure", 'Ratio', 'Spread', 'Winner (rounds won)'],
    ['-', '-:', '-', '-:', '-:', '-:', '-'],
    ...rows.map(renderCells),
  ]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n')

/** The README's name for some rows of the table, and its words for a win and a loss. */
const summarized: Readonly<Record<string, readonly [label: string, win: string, loss: string]>> = {
  'No-op calls/s on RabbitMQ, one worker': ['Tasks on RabbitMQ', 'faster', 'slower'],
  'No-op calls/s on Redis, one worker': ['Tasks on Redis', 'faster', 'slower'],
  'Single-row predictions/s': ['Predictions under load', 'faster', 'slower'],
  'A Python operator in a chain, ms': ['A chain of Python operators', 'faster', 'slower'],
  'Upload 5 million rows and train, s': ['Training on 5 million rows', 'faster', 'slower'],
  'Memory to train on 5 million rows, MiB': ['Memory for that training', 'smaller', 'larger'],
}
const peerNames: Readonly<Record<string, string>> = { 'Celery, solo': "Celery's fastest pool, solo" }

/** The README's short table, from the text of the full one. */
export function summarizeTable(table: string): string {
  const lines = table.split('\n').flatMap((line) => {
    const [, workload = '', ours = '', peer = '', theirs = '', , , winner = ''] = line
      .split('|')
      .map((cell) => cell.trim())
    const [label, win, loss] = summarized[workload] ?? []
    if (label === undefined) return []
    const figures = [ours, theirs].map((figure) => Number(figure.replaceAll(',', '')))
    const factor = `${(Math.max(...figures) / Math.min(...figures)).toFixed(1)}×`
    const result = winner.startsWith('tie') ? 'a tie' : `${factor} ${winner.startsWith('peer') ? loss : win}`
    return `| ${label} | ${peerNames[peer] ?? peer} | ${result} |`
  })
  return ['| Workload | Compared with | Celeriac is |', '| - | - | - |', ...lines].join('\n')
}

/** Replaces the text between a page's markers, and throws if it has none. */
export function replaceTable(page: string, table: string): string {
  const [start, end] = [page.indexOf(startMarker), page.indexOf(endMarker)]
  if (start < 0 || end < start) throw new Error(`a page lacks the markers ${startMarker} and ${endMarker}`)
  return `${page.slice(0, start)}${startMarker}\n\n${table}\n\n${page.slice(end)}`
}
