const longestName = 200
const controlCharacter = /\p{Cc}/u

/** What is wrong with the name of a DAG, wherever it comes from; null: nothing. */
export function dagNameFault(name: string): string | null {
  if (name.trim() === '' || name.length > longestName || controlCharacter.test(name))
    return `must have 1 to ${longestName} characters, none of them a control character`
  const unseen = invisibleCharacterIn(name)
  return unseen === null ? null : `must not contain the invisible character ${unseen}; retype the name`
}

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
  if (id.length * 3 <= longestIdBytes) return null
  const bytes = encoder.encode(id).length
  return bytes > longestIdBytes ? `must have at most ${longestIdBytes} bytes, has ${bytes}` : null
}

/**
 * Characters that a name must not hold because nobody sees them: a byte-order mark that became part of the text, marks that
 * turn the writing direction of what follows, and separators of lines. Joiners and single direction marks stay: words of
 * Persian, Hebrew and emoji need them.
 */
const invisible = /[\ufeff\u202a-\u202e\u2066-\u2069\u2028\u2029]/u

/** The first such character as `U+202E`; null when there is none. */
function invisibleCharacterIn(name: string): string | null {
  const code = invisible.exec(name)?.[0].codePointAt(0)
  return code === undefined ? null : `U+${code.toString(16).toUpperCase().padStart(4, '0')}`
}
