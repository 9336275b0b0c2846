import type { LogLine } from '@celeriac/core'
import { isObjectStore } from '../artifact-layout.ts'
import { attemptTag } from './line-buffer.ts'
import { LogContent } from './log-content.ts'
import { logAt } from './log-segments.ts'

export interface LogPage {
  readonly lines: readonly LogLine[]
  /** Byte offset to read on from: always the start of a line. */
  readonly nextOffset: number
  /** True when the file holds no further whole line at the moment. */
  readonly eof: boolean
  /** An object store has no such log, not even an empty one. A disk cannot tell, because an empty log has no file there. */
  readonly isMissing?: true
}

export interface LogTail extends LogPage {
  /** Byte offset of the first of the lines: 0 when nothing stands before them. */
  readonly firstOffset: number
}

/**
 * The last whole lines that end at or before a byte offset, of one buffer at most; of the file as it is when there is none.
 * For whoever begins at the end, and reads backwards from there.
 */
export async function readLogTail(
  path: string,
  query: Omit<LogPageQuery, 'offset'> & { readonly before: number | null; readonly maxLines: number },
): Promise<LogTail> {
  const { before, maxLines, maxBytes = 256 * 1024 } = query
  const file = await LogContent.open(logAt(path))
  const { size } = file
  const wanted = Math.min(before ?? size, size)
  const start = Math.max(0, wanted - maxBytes)
  const chunk = await file.read(start, wanted - start)
  const end = chunk.lastIndexOf(newline) + 1
  let first = end
  let count = 0
  while (first > 0 && count < maxLines) {
    const previous = first < 2 ? -1 : chunk.lastIndexOf(newline, first - 2)
    // A line whose beginning is not here belongs to the page before; one that fills the buffer is passed over.
    if (previous < 0 && start > 0) break
    first = previous + 1
    count += 1
  }
  return {
    ...splitLines(chunk.subarray(first, end), maxLines, query.attemptId),
    firstOffset: count === 0 && start > 0 ? start : start + first,
    nextOffset: start + end,
    eof: wanted === size,
    ...absenceOf(file, path),
  }
}

export interface LogPageQuery {
  /** Byte offset of the first line; one within a line counts as the start of the next. */
  readonly offset: number
  /** Default 1,000. */
  readonly maxLines?: number
  /** Bytes read at once, and so the longest line that is shown. Default 256 KiB. */
  readonly maxBytes?: number
  /** Leaves out lines that are marked as another attempt's. */
  readonly attemptId?: string | undefined
}

const newline = 0x0a

/**
 * Reads whole lines of a log file from a byte offset, at most one buffer of it. A partial last line (a write under
 * way) is left for the next call.
 */
export async function readLogPage(path: string, query: LogPageQuery): Promise<LogPage> {
  // Clients take an empty page for the end, so skip pages that hold only another attempt's lines.
  const file = await LogContent.open(logAt(path))
  let page = await readOnePage(file, query)
  while (page.lines.length === 0 && !page.eof)
    page = await readOnePage(file, { ...query, offset: page.nextOffset })
  return { ...page, ...absenceOf(file, path) }
}

const absenceOf = (file: LogContent, path: string): Pick<LogPage, 'isMissing'> =>
  isObjectStore(path) && !file.exists ? { isMissing: true } : {}

async function readOnePage(file: LogContent, query: LogPageQuery): Promise<LogPage> {
  const { offset, maxLines = 1_000, maxBytes = 256 * 1024 } = query
  const start = await startOfLine(file, offset, maxBytes)
  if (start === null) return { lines: [], nextOffset: offset, eof: true }
  const chunk = await file.read(start, maxBytes)
  const page = splitLines(chunk, maxLines, query.attemptId)
  if (page.bytes > 0) {
    const nextOffset = start + page.bytes
    const isMoreHere = chunk.includes(newline, page.bytes)
    const isWholeFile = chunk.length < maxBytes
    const eof = !isMoreHere && (isWholeFile || (await afterNewline(file, nextOffset, maxBytes)) === null)
    return { lines: page.lines, nextOffset, eof }
  }
  if (chunk.length < maxBytes) return { lines: [], nextOffset: start, eof: true }
  return await skipLongLine(file, start, maxBytes)
}

/** Offset behind the first newline at or after `from`; null when there is none yet. */
async function afterNewline(file: LogContent, from: number, chunkBytes: number): Promise<number | null> {
  for (let position = from; ;) {
    const chunk = await file.read(position, chunkBytes)
    if (chunk.length === 0) return null
    const index = chunk.indexOf(newline)
    if (index >= 0) return position + index + 1
    position += chunk.length
  }
}

async function startOfLine(file: LogContent, offset: number, chunkBytes: number): Promise<number | null> {
  // An offset is nearly always the start of a line, which one byte shows. A follower at the end needs no read at all.
  if (offset <= 0) return 0
  if (offset >= file.size) return null
  return (await file.read(offset - 1, 1))[0] === newline ? offset : afterNewline(file, offset, chunkBytes)
}

function splitLines(
  chunk: Buffer,
  maxLines: number,
  attemptId: string | undefined,
): { lines: LogLine[]; bytes: number } {
  const ownTag = attemptId === undefined ? undefined : attemptTag(attemptId)
  const lines: LogLine[] = []
  let bytes = 0
  while (lines.length < maxLines) {
    const end = chunk.indexOf(newline, bytes)
    if (end < 0) break
    const line = decodeLine(chunk.toString('utf8', bytes, end), ownTag)
    if (line !== null) lines.push(line)
    bytes = end + 1
  }
  return { lines, bytes }
}

/** A line that no buffer holds would stop every reader: it is passed over, and said so. */
async function skipLongLine(file: LogContent, start: number, maxBytes: number): Promise<LogPage> {
  const end = await afterNewline(file, start, maxBytes)
  if (end === null) return { lines: [], nextOffset: start, eof: true }
  const text = `a line of ${end - start} bytes is too long to be shown`
  return { lines: [{ at: 0, stream: 'system', text }], nextOffset: end, eof: false }
}

const streams: ReadonlySet<unknown> = new Set(['stdout', 'stderr', 'system'])

/** Lines that someone else wrote into the file are shown as they are. Returns null for another attempt's line. */
function decodeLine(text: string, ownTag: string | undefined): LogLine | null {
  try {
    const line = JSON.parse(text) as Partial<LogLine & { tag: string }> | null
    if (typeof line?.at === 'number' && streams.has(line.stream) && typeof line.text === 'string') {
      if (ownTag !== undefined && (line.tag ?? ownTag) !== ownTag) return null
      return { at: line.at, stream: line.stream as LogLine['stream'], text: line.text }
    }
  } catch {
    // not JSON: shown raw below
  }
  return { at: 0, stream: 'system', text }
}
