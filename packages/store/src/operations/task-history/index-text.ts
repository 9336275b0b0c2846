import { createHash } from 'node:crypto'
import { storableText } from '../../storable-json.ts'

/** Six such texts fit into one index entry, which PostgreSQL limits to 2,704 bytes. */
const maxBytes = 300
const digestLength = 16

/** Makes an id or name fit its column. A long one ends in a digest, so that different texts stay different. */
export function toIndexKey(text: string): string {
  const storable = storableText(text)
  if (Buffer.byteLength(storable) <= maxBytes) return storable
  const digest = createHash('sha256').update(storable).digest('hex').slice(0, digestLength)
  return `${cutToBytes(storable, maxBytes - digestLength - 1)}~${digest}`
}

/** Lowers the case here, because what PostgreSQL's `lower` does depends on its locale. */
export const toSearchText = (text: string): string =>
  cutToBytes(storableText(text.slice(0, maxBytes)).toLowerCase(), maxBytes)

const cutToBytes = (text: string, bytes: number): string =>
  text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytes)).read)
