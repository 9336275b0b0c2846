import type { LogLine } from '@celeriac/core'
import { fileUrlOf } from '../artifact-layout.ts'
import { objectAt, type StoredObject } from '../references.ts'

/**
 * Appends log lines of one attempt to its file, one JSON object per line.
 *
 * `append` only fills a buffer; one write at a time takes all of it, so that thousands of lines cost a few writes and
 * an attempt without output costs none (not even a file). Only whole lines are written: a reader may see a partial
 * last line during a write, never after. A file system that fails must not fail the attempt: the fault goes to
 * `onError`, the lines of that write are lost. When the file system cannot keep up, lines beyond the buffer are
 * dropped, and a line says how many; lines of the stream `system` never are: they say what else was left out.
 */
export interface LogWriter {
  append(lines: readonly LogLine[]): void
  /** Resolves when everything appended so far is written. */
  flush(): Promise<void>
  /** Flushes; later lines are dropped. Idempotent. */
  close(): Promise<void>
}

export interface LogWriterOptions {
  /** The URL of the log, or the path of its file. */
  readonly path: string
  /** Marks each line. After a database restore, a new attempt can share its file with one that the restore forgot. */
  readonly attemptId?: string | undefined
  /** Default 4 MiB of text. */
  readonly maxBufferedCharacters?: number
  readonly onError?: (error: unknown) => void
}

export const logAt = (urlOrPath: string): StoredObject =>
  objectAt(/^\w+:\/\//.test(urlOrPath) ? urlOrPath : fileUrlOf(urlOrPath))

export function createLogWriter(options: LogWriterOptions): LogWriter {
  const { path, maxBufferedCharacters = 4 * 1024 * 1024, onError } = options
  const { store, key } = logAt(path)
  const tag = options.attemptId === undefined ? undefined : attemptTag(options.attemptId)
  let buffer: string[] = []
  let buffered = 0
  let dropped = 0
  let isClosed = false
  let writing: Promise<void> | null = null

  const takeBuffer = (): string => {
    if (dropped > 0) buffer.push(encodeLine(droppedNotice(dropped), tag))
    const text = buffer.join('')
    buffer = []
    buffered = 0
    dropped = 0
    return text
  }

  const writeAll = async (): Promise<void> => {
    // One turn later, so that lines appended in the same turn share the write.
    await Promise.resolve()
    while (buffer.length > 0) {
      const text = takeBuffer()
      try {
        await store.append(key, text)
      } catch (error) {
        onError?.(error)
      }
    }
    writing = null
  }

  const flush = async (): Promise<void> => {
    while (writing !== null) await writing
  }

  return {
    append: (lines) => {
      if (isClosed) return
      for (const line of lines) {
        const encoded = encodeLine(line, tag)
        if (line.stream !== 'system' && buffered + encoded.length > maxBufferedCharacters) {
          dropped += 1
          continue
        }
        buffer.push(encoded)
        buffered += encoded.length
      }
      if (buffer.length > 0) writing ??= writeAll()
    },
    flush,
    close: () => {
      isClosed = true
      return flush()
    },
  }
}

/** The random end of an attempt id is enough to tell attempts apart, and keeps the lines short. */
export const attemptTag = (attemptId: string): string => attemptId.slice(-8)

const encodeLine = (line: LogLine, tag: string | undefined): string =>
  `${JSON.stringify({ at: line.at, stream: line.stream, text: line.text, tag })}\n`

const droppedNotice = (count: number): LogLine => ({
  at: Date.now(),
  stream: 'system',
  text: `${count} lines were dropped: the disk could not keep up`,
})
