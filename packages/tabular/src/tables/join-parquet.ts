/**
 * Several Parquet files as one. Their row groups are sent as they are, followed by a footer that lists all of them at their
 * new places: no row is decoded, and the length is known before the first byte is sent.
 */
import type { ArtifactFile } from '@celeriac/artifacts'
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { decoders } from '../decoding/decoder.ts'
import type { TablePart } from './table-parts.ts'
import {
  countField,
  readCount,
  readList,
  readStruct,
  structField,
  structListField,
  type Field,
  type Struct,
} from './thrift.ts'

const magic = Buffer.from('PAR1')
/** The length of the footer and the magic, at the end of a file. */
const trailerBytes = 8
/** The joined footer is held in memory. */
const mostFooterBytes = 256 * 1_048_576

// The ids of fields in parquet.thrift. Page indexes hold offsets of their own, so they are left out: they are optional.
const fileFields = { schema: 2, rows: 3, rowGroups: 4 } as const
const groupFields = { columns: 1, offsets: [5], ordinal: 7 } as const
const chunkFields = { offsets: [2], metadata: 3, pageIndexes: [4, 5, 6, 7] } as const
const metadataOffsets = [9, 10, 11, 14] as const

type PartPlace = Pick<TablePart, 'path' | 'bytes'>

interface JoinPlan {
  readonly bytes: number
  /** The row groups of each file end at `end`. */
  readonly bodies: readonly { readonly path: string; readonly end: number }[]
  /** The joined footer and the trailer. */
  readonly tail: Uint8Array
}

/** Rejects when a part is no Parquet file, or when the parts have different columns. */
export async function joinParquet(parts: readonly TablePart[]): Promise<ArtifactFile> {
  const [first, ...rest] = parts
  if (first === undefined) throw new Error('the table has no files')
  if (rest.length === 0) return first
  const place = ({ path, bytes }: TablePart): PartPlace => ({ path, bytes })
  const { bytes, bodies, tail } = await decoders.views.run('planJoin', place(first), rest.map(place))

  async function* content(): AsyncGenerator<Uint8Array> {
    yield magic
    for (const body of bodies) yield* rangeOf(body.path, magic.length, body.end)
    yield tail
  }
  return { bytes, content: content() }
}

/** Parses and rewrites every footer, so a decoder process runs this. */
export async function planJoin(first: PartPlace, rest: readonly PartPlace[]): Promise<JoinPlan> {
  const { footer: joined } = await footerOf(first, mostFooterBytes)
  const groups: Field[] = []
  const bodies: { readonly path: string; readonly end: number }[] = []
  let [rows, shift, room] = [0, 0, mostFooterBytes]
  for (const part of [first, ...rest]) {
    const { footer, start } = await footerOf(part, room)
    if (Buffer.compare(bytesOf(footer, fileFields.schema), bytesOf(joined, fileFields.schema)) !== 0)
      throw new Error('the files of the table have different columns')
    const count = readCount(bytesOf(footer, fileFields.rows))
    if (count === 0) continue
    for (const group of readList(bytesOf(footer, fileFields.rowGroups))) groups.push(movedGroup(group, shift))
    bodies.push({ path: part.path, end: start })
    rows += count
    shift += start - magic.length
    room -= part.bytes - start
  }
  joined.set(fileFields.rows, countField(rows)).set(fileFields.rowGroups, structListField(groups))
  const end = Buffer.concat([structField(joined).bytes, Buffer.alloc(4), magic])
  end.writeUInt32LE(end.length - trailerBytes, end.length - trailerBytes)
  return { bytes: magic.length + shift + end.length, bodies, tail: end }
}

async function footerOf(
  { path, bytes }: PartPlace,
  room: number,
): Promise<{ readonly footer: Struct; readonly start: number }> {
  const trailer = await buffer(rangeOf(path, bytes - trailerBytes, bytes))
  const length = trailer.readUInt32LE(0)
  const start = bytes - trailerBytes - length
  if (!trailer.subarray(4).equals(magic) || start < magic.length)
    throw new Error('a file of the table is not Parquet')
  if (length > room) throw new Error('the table has too many files and columns to be sent as one file')
  return { footer: readStruct(await buffer(rangeOf(path, start, start + length))), start }
}

async function* rangeOf(path: string, start: number, end: number): AsyncGenerator<Uint8Array> {
  if (start === end) return
  const file = createReadStream(path, { start, end: end - 1 })
  yield* file as AsyncIterable<Buffer>
  if (file.bytesRead !== end - start) throw new Error('the file changed while it was sent')
}

function bytesOf(struct: Struct, id: number): Uint8Array {
  const field = struct.get(id)
  if (field === undefined) throw new Error(`a footer lacks its field ${id}`)
  return field.bytes
}

function movedGroup({ bytes }: Field, shift: number): Field {
  const group = moved(bytes, groupFields.offsets, shift)
  group.delete(groupFields.ordinal)
  const chunks = readList(bytesOf(group, groupFields.columns)).map((chunk) => movedChunk(chunk, shift))
  return structField(group.set(groupFields.columns, structListField(chunks)))
}

function movedChunk({ bytes }: Field, shift: number): Field {
  const chunk = moved(bytes, chunkFields.offsets, shift)
  for (const id of chunkFields.pageIndexes) chunk.delete(id)
  const metadata = moved(bytesOf(chunk, chunkFields.metadata), metadataOffsets, shift)
  return structField(chunk.set(chunkFields.metadata, structField(metadata)))
}

function moved(bytes: Uint8Array, offsets: readonly number[], shift: number): Struct {
  const struct = readStruct(bytes)
  for (const id of offsets) {
    const offset = struct.has(id) ? readCount(bytesOf(struct, id)) : 0
    // Writers put 0 where there is nothing to point at.
    if (offset > 0) struct.set(id, countField(offset + shift))
  }
  return struct
}
