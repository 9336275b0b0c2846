import type { LogLine } from '@celeriac/core'
import { DiskStore } from '../disk-store.ts'
import { LineBuffer } from './line-buffer.ts'
import { logAt, segmentFolder } from './log-segments.ts'
import { SegmentAppender } from './segment-appender.ts'
import { SegmentWriter } from './segment-writer.ts'

/**
 * Appends log lines of one attempt to its log, one JSON object per line. `append` only fills a buffer. A store that fails
 * must not fail the attempt, so faults go to `onError`.
 */
export interface LogWriter {
  append(lines: readonly LogLine[]): void
  /** Resolves when everything appended so far is written, or after half a minute if an object store is unreachable. */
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

export function createLogWriter(options: LogWriterOptions): LogWriter {
  const { path, attemptId, maxBufferedCharacters = 4 * 1024 * 1024, onError } = options
  const { store, key } = logAt(path)
  return store instanceof DiskStore
    ? createFileWriter(store, key, new LineBuffer(maxBufferedCharacters, attemptId, 'disk'), onError)
    : new SegmentWriter({ store, key }, new LineBuffer(maxBufferedCharacters, attemptId, 'artifact store'), {
        onError,
      })
}

/**
 * One write at a time takes the whole buffer, so thousands of lines cost a few writes, and an attempt without output
 * has no file. A reader may see a partial last line during a write, never after. The lines of a failed write are lost.
 */
function createFileWriter(
  store: DiskStore,
  key: string,
  buffer: LineBuffer,
  onError: LogWriterOptions['onError'],
): LogWriter {
  let isClosed = false
  let writing: Promise<void> | null = null
  let append: ((text: string) => Promise<void>) | undefined

  const writeAll = async (): Promise<void> => {
    // One turn later, so that lines appended in the same turn share the write.
    await Promise.resolve()
    while (!buffer.isEmpty) {
      const text = buffer.take()
      try {
        append ??= await chooseAppend(store, key)
        await append(text)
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
      buffer.add(lines)
      if (!buffer.isEmpty) writing ??= writeAll()
    },
    flush,
    close: () => {
      isClosed = true
      return flush()
    },
  }
}

/** An unfinished log that was copied from an object store goes on in segments: a longer first file would hide them. */
async function chooseAppend(store: DiskStore, key: string): Promise<(text: string) => Promise<void>> {
  const isEmpty = await store.createRoot()
  if (isEmpty || (await store.head(segmentFolder(key)))?.isFolder !== true)
    return (text) => store.append(key, text)
  const appender = new SegmentAppender({ store, key })
  return (text) => appender.append(Buffer.from(text))
}
