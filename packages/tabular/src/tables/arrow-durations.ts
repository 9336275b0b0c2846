/**
 * Parquet has no durations. Arrow stores them as integers, and names their unit only in its own schema: a FlatBuffers
 * message in the footer. The field numbers here are those of Arrow's Message.fbs and Schema.fbs.
 */
import type { FileMetaData } from 'hyparquet'

const durationType = 18

/** For each column of durations, the number of decimal places that its ticks are of a second. */
export function findDurations({ key_value_metadata: notes = [] }: FileMetaData): Map<string, number> {
  const bytes = Buffer.from(notes.find(({ key }) => key === 'ARROW:schema')?.value ?? '', 'base64')
  const follow = (at: number): number => at + bytes.readUInt32LE(at)
  /** The position of a table's field, or -1 if it has its default. */
  const locate = (table: number, field: number): number => {
    const layout = table - bytes.readInt32LE(table)
    const offset = 4 + 2 * field < bytes.readUInt16LE(layout) ? bytes.readUInt16LE(layout + 4 + 2 * field) : 0
    return offset === 0 ? -1 : table + offset
  }
  const durations = new Map<string, number>()
  try {
    const message = follow(bytes.readInt32LE(0) === -1 ? 8 : 4)
    const fields = follow(locate(follow(locate(message, 2)), 1))
    for (let index = 0; index < bytes.readUInt32LE(fields); index++) {
      const field = follow(fields + 4 + 4 * index)
      if (bytes[locate(field, 2)] !== durationType) continue
      const [name, unit] = [follow(locate(field, 0)), locate(follow(locate(field, 3)), 0)]
      const text = bytes.toString('utf8', name + 4, name + 4 + bytes.readUInt32LE(name))
      durations.set(text, 3 * (unit < 0 ? 1 : bytes.readUInt16LE(unit) % 4))
    }
  } catch (error) {
    // Without a readable schema, durations are shown as the integers that they are stored as.
    if (!(error instanceof RangeError)) throw error
  }
  return durations
}
