import { AppError } from '@celeriac/core'
import type { StoredObject } from '../references.ts'
import { endOf, listSegments, type Segment } from './log-segments.ts'

/** A join can replace segments during a listing or a read. It is over by the next listing. */
const maxListings = 3
const parallelReads = 16

/** The bytes of a log as far as it was written when it was opened, whether it is one file or many segments. */
export class LogContent {
  readonly exists: boolean
  readonly size: number
  readonly #log: StoredObject
  #segments: readonly Segment[]

  private constructor(log: StoredObject, segments: readonly Segment[]) {
    this.#log = log
    this.#segments = segments
    this.exists = segments.length > 0
    this.size = endOf(segments)
  }

  static async open(log: StoredObject): Promise<LogContent> {
    return new LogContent(log, await listSegments(log))
  }

  /** Returns fewer than `length` bytes only at the end of the log. */
  async read(start: number, length: number): Promise<Buffer> {
    const end = Math.min(start + length, this.size)
    if (start >= end) return Buffer.alloc(0)
    for (let listings = 1; listings <= maxListings; listings++) {
      const content = await this.#readRange(start, end, listings === maxListings)
      if (content !== null) return content
      this.#segments = await listSegments(this.#log)
    }
    throw new AppError('STORE_UNAVAILABLE', 'the log changed while it was read; try again')
  }

  /** Returns null if a segment has gone, or if the chain has a gap and `acceptsGaps` is false. */
  async #readRange(start: number, end: number, acceptsGaps: boolean): Promise<Buffer | null> {
    const reads: (() => Promise<Buffer | null>)[] = []
    const addGap = (from: number, to: number): void => {
      if (Math.max(from, start) >= Math.min(to, end)) return
      const part = (): Buffer => gapLine(to - from).subarray(Math.max(0, start - from), end - from)
      reads.push(() => Promise.resolve(acceptsGaps ? part() : null))
    }
    let position = 0
    for (const segment of this.#segments) {
      addGap(position, segment.start)
      const [from, to] = [Math.max(segment.start, start), Math.min(segment.end, end)]
      if (from < to)
        reads.push(() => this.#log.store.get(segment.key, { start: from - segment.start, length: to - from }))
      position = segment.end
    }
    addGap(position, this.size)
    const parts: (Buffer | null)[] = []
    while (reads.length > 0)
      parts.push(...(await Promise.all(reads.splice(0, parallelReads).map((read) => read()))))
    if (!parts.every((part) => part !== null)) return null
    return parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts)
  }
}

/** Stands in for segments that an incomplete copy lacks. It has their length, so that later offsets stay valid. */
function gapLine(bytes: number): Buffer {
  const line = Buffer.alloc(bytes, ' ')
  const notice = JSON.stringify({ at: 0, stream: 'system', text: `${bytes} bytes of the log are missing` })
  line.write(notice.length < bytes ? notice : 'a line is missing')
  return line.fill('\n', bytes - 1)
}
