/**
 * Characters that a name must not hold because nobody sees them: a byte-order mark that became part of the text, marks that
 * turn the writing direction of what follows, and separators of lines. Joiners and single direction marks stay: words of
 * Persian, Hebrew and emoji need them.
 */
const invisible = /[\ufeff\u202a-\u202e\u2066-\u2069\u2028\u2029]/u

/** The first such character as `U+202E`; null when there is none. */
export function invisibleCharacterIn(name: string): string | null {
  const code = invisible.exec(name)?.[0].codePointAt(0)
  return code === undefined ? null : `U+${code.toString(16).toUpperCase().padStart(4, '0')}`
}
