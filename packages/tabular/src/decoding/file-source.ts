/**
 * How a decoder process reads its input. It has no credentials for an object store, so it asks its parent for byte ranges.
 */
import { readSync } from 'node:fs'
import { open } from 'node:fs/promises'

export interface RemoteFile {
  readonly root: string
  readonly key: string
  readonly bytes: number
}

/** A local path, or an object in the artifact store. */
export type FileSource = string | RemoteFile

export interface RangeRequest {
  readonly file: RemoteFile
  readonly start: number
  readonly length: number
}

export interface OpenFile {
  readonly bytes: number
  /** Returns a buffer of its own. Throws if the file ends before `start + length`. */
  read(start: number, length: number): Promise<Uint8Array<ArrayBuffer>>
}

/** Parquet's page headers are tiny and precede their pages, so reading ahead saves most requests. */
const readAheadBytes = 256 * 1_024
const endsEarly = (): Error => new Error('the file ends too early')

export async function withFile<T>(source: FileSource, use: (file: OpenFile) => Promise<T>): Promise<T> {
  if (typeof source !== 'string') return use(openRemote(source))
  const handle = await open(source)
  async function read(start: number, length: number): Promise<Uint8Array<ArrayBuffer>> {
    const bytes = new Uint8Array(length)
    if (readSync(handle.fd, bytes, 0, length, start) < length) throw endsEarly()
    return bytes
  }
  try {
    return await use({ bytes: (await handle.stat()).size, read })
  } finally {
    await handle.close()
  }
}

export async function* readChunks(file: OpenFile, chunkBytes = 65_536): AsyncGenerator<Buffer> {
  for (let start = 0; start < file.bytes; start += chunkBytes)
    yield Buffer.from((await file.read(start, Math.min(chunkBytes, file.bytes - start))).buffer)
}

function openRemote(file: RemoteFile): OpenFile {
  let window: { readonly start: number; readonly bytes: Uint8Array } = { start: 0, bytes: new Uint8Array() }
  let last: Promise<unknown> = Promise.resolve()
  async function read(start: number, length: number): Promise<Uint8Array<ArrayBuffer>> {
    if (start < 0 || start + length > file.bytes) throw endsEarly()
    if (start < window.start || start + length > window.start + window.bytes.length)
      window = { start, bytes: await askParent({ file, start, length: length + readAheadBytes }) }
    const bytes = window.bytes.subarray(start - window.start, start - window.start + length)
    if (bytes.length < length) throw endsEarly()
    return new Uint8Array(bytes)
  }
  return {
    bytes: file.bytes,
    // The parent's answers carry no id, so requests go one at a time.
    read(start, length) {
      const result = last.then(() => read(start, length))
      last = result.catch(() => undefined)
      return result
    },
  }
}

/** If the store fails, the parent ends this process instead of answering. */
const askParent = (range: RangeRequest): Promise<Uint8Array> =>
  new Promise((resolve) => {
    process.once('message', resolve)
    process.send?.({ range })
  })
