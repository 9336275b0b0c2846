/** Unpacks gzip and zip as streams. No name in an archive ever becomes a path. */
import { AppError } from '@celeriac/core'
import { pipeline, Readable } from 'node:stream'
import { crc32, createGunzip } from 'node:zlib'
import yauzl, { type Entry } from 'yauzl'
import { fileMalformed } from '../problems/line-problem.ts'
import { shownName, shownNames } from '../problems/shown-name.ts'
import { notReadable } from './signatures.ts'
import { requireRoom, type Room } from './staging.ts'

const maxEntries = 5_000
const maxEntryHeaderBytes = 4_096

const damaged = (format: string, error: unknown): AppError =>
  error instanceof AppError
    ? error
    : fileMalformed(`the ${format} file is damaged or truncated: ${(error as Error).message}`)

export async function* gunzipped(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  try {
    // A fault of either stream destroys the last one, and so reaches its reader.
    yield* pipeline(
      Readable.from(chunks),
      createGunzip({ chunkSize: 65_536 }),
      () => undefined,
    ) as AsyncIterable<Buffer>
  } catch (error) {
    throw damaged('gzip', error)
  }
}

export interface Zip {
  readonly names: readonly string[]
  /** @param maxBytes a limit of its own, for a file that is going to be held in memory */
  read(name: string, maxBytes?: number): AsyncIterable<Buffer>
  close(): void
}

/** The file must be complete, because a zip archive lists its content at the end. */
export async function openZip(path: string, room: Room): Promise<Zip> {
  const zip = await yauzl
    .openPromise(path, { lazyEntries: true, autoClose: false })
    .catch((error: unknown) => Promise.reject(damaged('zip', error)))
  try {
    if (zip.entryCount > maxEntries) throw fileMalformed(`the zip file holds more than ${maxEntries} files`)
    const entries = new Map<string, Entry>()
    for await (const entry of zip.eachEntry()) {
      if (entry.fileNameLength + entry.extraFieldLength + entry.fileCommentLength > maxEntryHeaderBytes)
        throw new Error('a name or comment in it is too long')
      entries.set(entry.fileName, entry)
    }
    return {
      names: [...entries.keys()],
      close: () => zip.close(),
      async *read(name, maxBytes = Infinity) {
        const entry = entries.get(name)
        if (entry === undefined)
          throw fileMalformed(`the file is damaged: its part ${shownName(name)} is missing`)
        if (entry.isEncrypted()) throw notReadable('a zip archive with a password')
        if (!entry.canDecodeFileData()) throw notReadable('a zip archive that is not packed with Deflate')
        // The library ends a stream that outgrows the size that its entry names.
        requireRoom(entry.uncompressedSize, room)
        if (entry.uncompressedSize > maxBytes)
          throw fileMalformed(
            `the part ${shownName(name)} unpacks to more than ${maxBytes} bytes`,
            'save the table as CSV',
          )
        yield* verified(zip.openReadStreamPromise(entry), entry.crc32)
      },
    }
  } catch (error) {
    zip.close()
    throw damaged('zip', error)
  }
}

async function* verified(stream: Promise<AsyncIterable<Buffer>>, expected: number): AsyncGenerator<Buffer> {
  try {
    let checksum = 0
    for await (const chunk of await stream) {
      checksum = crc32(chunk, checksum)
      yield chunk
    }
    if (checksum !== expected) throw new Error('its checksum does not match')
  } catch (error) {
    throw damaged('zip', error)
  }
}

/** The file that is asked for, or the only one that can be a table. */
export function memberOf({ names }: Zip, wanted: string | undefined): string {
  if (names.includes('content.xml') && names.includes('mimetype'))
    throw notReadable('an OpenDocument file (.ods)')
  if (names.includes('[Content_Types].xml'))
    throw notReadable('an Office document other than an xlsx workbook')
  const files = names.filter((name) => !/\/$|^__MACOSX\/|(?:^|\/)\.[^/]*$/.test(name))
  if (files.length === 0) throw fileMalformed('the zip file is empty')
  const tables = files.filter(
    (name) => !/(?:^|\/)(?:readme|licen[cs]e)(?:\.\w+)?$|\.(?:md|pdf|names)$/i.test(name),
  )
  const [only, second] = wanted === undefined ? tables : names.filter((name) => name === wanted)
  if (only !== undefined && second === undefined) return only
  throw fileMalformed(`the zip file holds ${shownNames(files)}`, 'name one of them with the option member')
}
