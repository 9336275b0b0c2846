import { withFile, type FileSource, type OpenFile } from '../decoding/file-source.ts'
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

export const magic = Buffer.from('PAR1')
/** The length of the footer and the magic, at the end of a file. */
const trailerBytes = 8
/** The joined footer is held in memory. */
const mostFooterBytes = 256 * 1_048_576

// The ids of fields in parquet.thrift. Page indexes hold offsets of their own, so they are left out: they are optional.
const fileFields = { schema: 2, rows: 3, rowGroups: 4 } as const
const groupFields = { columns: 1, offsets: [5], ordinal: 7 } as const
const chunkFields = { offsets: [2], metadata: 3, pageIndexes: [4, 5, 6, 7] } as const
const metadataOffsets = [9, 10, 11, 14] as const

interface JoinPlan {
  readonly bytes: number
  /** Where the row groups of each file end. Null for a file without rows. */
  readonly ends: readonly (number | null)[]
  /** The joined footer and the trailer. */
  readonly tail: Uint8Array
}

/** Parses and rewrites every footer, so a decoder process runs this. */
export async function planJoin(first: FileSource, rest: readonly FileSource[]): Promise<JoinPlan> {
  const { footer: joined } = await withFile(first, (file) => readFooter(file, mostFooterBytes))
  const groups: Field[] = []
  const ends: (number | null)[] = []
  let [rows, shift, room] = [0, 0, mostFooterBytes]
  for (const source of [first, ...rest]) {
    const { footer, start, length } = await withFile(source, (file) => readFooter(file, room))
    if (Buffer.compare(bytesOf(footer, fileFields.schema), bytesOf(joined, fileFields.schema)) !== 0)
      throw new Error('the files of the table have different columns')
    const count = readCount(bytesOf(footer, fileFields.rows))
    ends.push(count === 0 ? null : start)
    if (count === 0) continue
    for (const group of readList(bytesOf(footer, fileFields.rowGroups))) groups.push(movedGroup(group, shift))
    rows += count
    shift += start - magic.length
    room -= length + trailerBytes
  }
  joined.set(fileFields.rows, countField(rows)).set(fileFields.rowGroups, structListField(groups))
  const end = Buffer.concat([structField(joined).bytes, Buffer.alloc(4), magic])
  end.writeUInt32LE(end.length - trailerBytes, end.length - trailerBytes)
  return { bytes: magic.length + shift + end.length, ends, tail: end }
}

async function readFooter(
  file: OpenFile,
  room: number,
): Promise<{ readonly footer: Struct; readonly start: number; readonly length: number }> {
  const trailer = Buffer.from(await file.read(file.bytes - trailerBytes, trailerBytes))
  const length = trailer.readUInt32LE(0)
  const start = file.bytes - trailerBytes - length
  if (!trailer.subarray(4).equals(magic) || start < magic.length)
    throw new Error('a file of the table is not Parquet')
  if (length > room) throw new Error('the table has too many files and columns to be sent as one file')
  return { footer: readStruct(Buffer.from(await file.read(start, length))), start, length }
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
