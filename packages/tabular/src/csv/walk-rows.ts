/** Reads the rows of a file: regular ones with `RowScanner`, and all others with `RecordSplitter`. */
import { StringDecoder } from 'node:string_decoder'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Bytes } from '../formats/spool.ts'
import { sliceBytes } from '../problems/limits.ts'
import { RecordSplitter, type CsvRecord, type Dialect } from './record-splitter.ts'
import { checkedText } from './records.ts'
import type { RowRun } from './row-pattern.ts'
import { pieceBytes, type RowScanner } from './row-scanner.ts'

/** Receives every record in order, through one of its methods. */
export interface RowVisitor {
  onRecord(record: CsvRecord): void
  /** The scanner holds the row. */
  onScanned(line: number): void
  /** May take regular rows from the scanner's bytes before they are scanned. */
  takeRun?(from: number, until: number): RowRun | null
  /** Follows a series of regular rows, while the scanner holds the last of them. */
  afterScanned?(): void
}

export interface Walk {
  readonly dialect: Dialect
  readonly lastHeaderLine: number
  /** Null sends every record through the splitter. */
  readonly scanner: RowScanner | null
}

const newline = 0x0a
const turnMs = 1

/** Yields after each piece, and lets the event loop run in between. Throws CsvFault, VALIDATION_DATASET_MALFORMED. */
export async function* walkRows(
  file: Bytes,
  { dialect, lastHeaderLine, scanner }: Walk,
  visitor: RowVisitor,
): AsyncGenerator<void> {
  const splitter = new RecordSplitter(dialect, (record) => visitor.onRecord(record))
  const decoder = new StringDecoder('utf8')
  const linesAbove = Math.max(lastHeaderLine, dialect.skipRows)
  let isStart = true
  let canScan = false
  /** The splitter gets at least so many bytes. This grows while the scanner declines, so irregular files lose no time. */
  let stride = 0

  const split = (piece: Buffer, from: number): number => {
    const slice = piece.subarray(from, from + sliceBytes)
    const length = (scanner === null ? 0 : slice.indexOf(newline, stride) + 1) || slice.length
    const text = decoder.write(slice.subarray(0, length))
    splitter.write(isStart ? text.replace(/^\ufeff/, '') : text)
    isStart &&= text === ''
    canScan = slice[length - 1] === newline && splitter.isOutsideQuotes && splitter.line > linesAbove
    stride = Math.min(2 * stride + 1, sliceBytes / 2)
    return from + length
  }

  const scan = (rows: RowScanner, from: number): number => {
    let [at, last, line] = [from, from, splitter.line]
    while (at < from + sliceBytes) {
      const run = visitor.takeRun?.(at, from + sliceBytes) ?? null
      if (run !== null) {
        line += run.rows
        last = run.last
        at = run.next
      }
      const next = rows.scan(at)
      canScan = next >= 0
      if (!canScan) break
      visitor.onScanned(line)
      line += rows.lines
      last = at
      at = next
    }
    if (at === from) return at
    splitter.skipTo(line)
    stride = 0
    rows.scan(last)
    visitor.afterScanned?.()
    return at
  }

  let turnEndsAt = performance.now() + turnMs
  for await (const chunk of checkedText(file))
    for (let offset = 0; offset < chunk.length; offset += pieceBytes) {
      const piece = chunk.subarray(offset, offset + pieceBytes)
      scanner?.load(piece)
      for (let at = 0; at < piece.length;) {
        at = canScan && scanner !== null ? scan(scanner, at) : split(piece, at)
        if (performance.now() < turnEndsAt) continue
        await nextTurn()
        turnEndsAt = performance.now() + turnMs
      }
      yield
    }
  splitter.end()
  yield
}
