import { invisibleCharacterIn } from './invisible-characters.ts'

const longestIdBytes = 200
const unusableInPath = /[/\\\p{Cc}]/u
const encoder = new TextEncoder()

/** Why this cannot be an id; null when it can. Ids become directories of the artifact store and parts of URLs. */
export function operatorIdFault(id: string): string | null {
  const unseen = invisibleCharacterIn(id)
  if (unseen !== null) return `must not contain the invisible character ${unseen}`
  if (id.trim() !== id || id === '') return 'must not be empty, or begin or end with whitespace'
  if (id === '.' || id === '..') return 'is reserved'
  if (unusableInPath.test(id)) return 'must not contain a slash, a backslash or a control character'
  if (id === '__proto__') return 'is reserved'
  const bytes = encoder.encode(id).length
  return bytes > longestIdBytes ? `must have at most ${longestIdBytes} bytes, has ${bytes}` : null
}
