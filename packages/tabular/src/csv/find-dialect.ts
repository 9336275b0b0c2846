/** Finds the delimiter and the line of the header from the beginning of a file. */
import type { ReadingOptions } from '@celeriac/contracts'
import type { ReadingDoubt } from '@celeriac/core'
import { fileDoubt } from '../problems/line-problem.ts'
import { shownName } from '../problems/shown-name.ts'
import type { Dialect } from './record-splitter.ts'

export const headBytes = 65_536
const mostRows = 100
export const usualDelimiters = [',', ';', '\t', '|']

interface Row {
  /** Without quotes, and without the delimiters between them. */
  readonly text: string
  readonly linesAbove: number
}

export interface DialectOptions extends ReadingOptions {
  readonly firstRow?: number
}

export function findDialect(
  head: Uint8Array,
  options: DialectOptions,
): { dialect: Dialect; doubts: ReadingDoubt[] } {
  const hasEscapes = options.escape === 'backslash'
  const decoded = new TextDecoder().decode(head)
  const text = hasEscapes ? decoded.replaceAll(/\\[\\"',;\t|]/g, '_') : decoded
  const { quote = '"', header = true, firstRow } = options
  // Excel names the delimiter in a first line of its own.
  const announced = /^"?sep=([,;\t|])"?[\r\n]/i.exec(text)?.[1]
  const given = options.delimiter === 'tab' ? '\t' : (options.delimiter ?? announced)
  const skipped = options.skip_rows ?? (announced === undefined ? 0 : 1)
  const rows = rowsOf(text, quote, firstRow !== undefined).filter(({ linesAbove }) => linesAbove >= skipped)
  if (head.length >= headBytes && rows.length > 1) rows.pop()
  const [best, second] = (given === undefined ? usualDelimiters : [given])
    .map((delimiter) =>
      trial(rows, delimiter, header && options.skip_rows === undefined && (options.header_rows ?? 1) === 1),
    )
    .filter(({ width }) => width > 1)
    .toSorted(
      (a, b) => b.share - a.share || a.start - b.start || a.leftOver - b.leftOver || b.width - a.width,
    )
  const delimiter = best?.delimiter ?? given ?? (options.decimal === ',' ? ';' : ',')
  const above = rows.slice(0, best?.start ?? 0)
  const skipRows = above.some((row) => row.text !== '') ? (rows[above.length]?.linesAbove ?? 0) : skipped
  const doubts: ReadingDoubt[] = []
  if (above.some((row) => filled(row.text.split(delimiter)) > 0))
    doubts.push(
      fileDoubt(
        'title_rows',
        String(skipRows + 1),
        `line ${skipRows + 1} was taken as the header, and the lines above it were skipped`,
        { skip_rows: '0' },
        { skip_rows: String(skipRows) },
      ),
    )
  const spaced =
    best === undefined && given === undefined && rows.some((row) => /^\S+(?: -?[\d.]+){2,}$/.test(row.text))
  const other = second?.share === 1 && second.start === best?.start ? second.delimiter : spaced ? ' ' : null
  if (other !== null)
    doubts.push(
      fileDoubt(
        'delimiter',
        other,
        `cells were split at ${shownName(delimiter)}, but ${shownName(other)} would fit too`,
        { delimiter: other === '\t' ? 'tab' : other },
      ),
    )
  return {
    dialect: {
      delimiter,
      quote,
      header,
      skipRows,
      ...(hasEscapes && { hasEscapes }),
      ...(firstRow === undefined ? {} : { firstRow }),
    },
    doubts,
  }
}

function rowsOf(text: string, quote: string, isOneLineEach: boolean): Row[] {
  // Only a quote at the start of a cell opens it. Elsewhere it is text, such as an inch mark.
  const opening = `(?<=^|[\\s,;|:^~${quote}])${quote}`
  const quoted = new RegExp(quote === 'none' ? '[]' : `${opening}[^${quote}]*${quote}`, 'g')
  const rows: Row[] = []
  let linesAbove = 0
  for (const [whole, row = ''] of text.matchAll(
    new RegExp(`((?:${quoted.source}|[^\\r\\n])*)(?:\\r\\n?|\\n|$)`, 'g'),
  )) {
    if (whole === '') break
    rows.push({
      text: row.replaceAll(quoted, (cell) => cell.slice(1, -1).replaceAll(/[,;\t|]/g, '.')),
      linesAbove,
    })
    linesAbove += isOneLineEach ? 1 : whole.split(/\r\n?|\n/).length - 1
  }
  return rows
}

const filled = (cells: readonly string[]): number => cells.filter((cell) => cell.trim() !== '').length
const hasValue = (cells: readonly string[]): boolean =>
  cells.some((cell) => /^[+-]?\d[\d.,:/-]*$/.test(cell.trim()))

/** How well a delimiter fits: the share of rows as wide as the header, and the cells that hold another delimiter. */
function trial(rows: readonly Row[], delimiter: string, mayHaveTitle: boolean) {
  const split = rows.slice(0, mostRows).map(({ text }) => text.split(delimiter))
  const start = mayHaveTitle ? headerIndex(split) : 0
  const table = split.slice(start).filter((cells) => filled(cells) > 0)
  const width = table[0]?.length ?? 0
  const fitting = table.filter((cells) => cells.length >= width && filled(cells.slice(width)) === 0)
  const leftOver = table.flat().filter((cell) => /[;\t|]|,(?!\d)|(?<!\d),/.test(cell)).length
  return { delimiter, start, width, share: fitting.length / table.length, leftOver }
}

/**
 * The header is the first row, unless that is a title: a comment, or a row narrower than the table. A header with
 * names missing is narrow too, so a title must be set off by an empty line, or stand alone above names with values below.
 */
function headerIndex(rows: readonly (readonly string[])[]): number {
  const first = Math.max(
    0,
    rows.findIndex((cells) => filled(cells) > 0),
  )
  const widths = rows.map(filled).filter((count) => count > 0)
  const width = widths.toSorted((a, b) => a - b)[Math.floor(widths.length * 0.75)] ?? 0
  const last = rows.findLast((cells) => filled(cells) > 0)
  const isComment = (cells: readonly string[]): boolean =>
    cells[0]?.startsWith('#') === true && (filled(cells) < width || cells.length !== last?.length)
  // The column of row numbers that pandas and R write has no name.
  const isFull = (cells: readonly string[]): boolean =>
    filled(cells) + (cells.length > 1 && cells[0] === '' && cells.length === width ? 1 : 0) >= width
  const index = rows.findIndex((cells) => filled(cells) > 0 && isFull(cells) && !isComment(cells))
  if (index <= first) return first
  const above = rows.slice(first, index)
  const header = rows[index] ?? []
  if (hasValue(header.filter((cell) => !/^(?:19|20)\d\d$/.test(cell))) || hasValue(header.slice(0, 1)))
    return first
  const isSetOff = filled(above.at(-1) ?? []) === 0 || above.every(isComment)
  const standsAlone =
    above.every((cells) => filled(cells) <= 1) && !hasValue(header) && rows.slice(index + 1).some(hasValue)
  return isSetOff || standsAlone ? index : first
}
