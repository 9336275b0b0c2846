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
  /** Resolves when everything appended so far is written, or after 20 seconds if an object store is unreachable. */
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
  /** Creates the file at once, so that the first lines do not wait for that. It stays empty if none come. Only for a disk. */
  readonly opensAhead?: boolean
  readonly onError?: (error: unknown) => void
}

type Append = (text: string) => Promise<void>

export function createLogWriter(options: LogWriterOptions): LogWriter {
  const { path, attemptId, maxBufferedCharacters = 4 * 1024 * 1024, onError } = options
  const { store, key } = logAt(path)
  return store instanceof DiskStore
    ? createFileWriter(store, key, new LineBuffer(maxBufferedCharacters, attemptId, 'disk'), options)
    : new SegmentWriter({ store, key }, new LineBuffer(maxBufferedCharacters, attemptId, 'artifact store'), {
        onError,
      })
}

/**
 * One write at a time takes the whole buffer, so thousands of lines cost a few writes, and an attempt without output
 * needs no file. A reader may see a partial last line during a write, never after. The lines of a failed write are lost.
 */
function createFileWriter(
  store: DiskStore,
  key: string,
  buffer: LineBuffer,
  { opensAhead = false, onError }: LogWriterOptions,
): LogWriter {
  let isClosed = false
  let writing: Promise<void> | null = null
  let append: Append | undefined
  // A failure is not reported here, because the first write tries again.
  let opened = opensAhead ? openAhead(store, key).catch(() => null) : null

  const takeOpened = (): Promise<Append | null> | null => {
    const taken = opened
    opened = null
    return taken
  }

  const writeAll = async (): Promise<void> => {
    // One turn later, so that lines appended in the same turn share the write.
    await Promise.resolve()
    while (!buffer.isEmpty) {
      const text = buffer.take()
      try {
        const write = (await takeOpened()) ?? (append ??= await chooseAppend(store, key))
        await write(text)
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
    close: async () => {
      isClosed = true
      await flush()
      const unused = await takeOpened()
      await unused?.('').catch(onError ?? (() => {}))
    },
  }
}

/** An unfinished log that was copied from an object store goes on in segments: a longer first file would hide them. */
async function hasSegments(store: DiskStore, key: string): Promise<boolean> {
  const isEmpty = await store.createRoot()
  return !isEmpty && (await store.head(segmentFolder(key)))?.isFolder === true
}

async function chooseAppend(store: DiskStore, key: string): Promise<Append> {
  if (!(await hasSegments(store, key))) return (text) => store.append(key, text)
  const appender = new SegmentAppender({ store, key })
  return (text) => appender.append(Buffer.from(text))
}

/** The file stays open for one write only, because on NFS other machines see lines only after a close. */
const openAhead = async (store: DiskStore, key: string): Promise<Append | null> =>
  (await hasSegments(store, key)) ? null : store.openForAppend(key)
