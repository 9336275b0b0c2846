const strays: readonly { readonly pattern: RegExp; readonly advice: string }[] = [
  // Web pages, chats and word processors put it where a blank was typed.
  {
    pattern: /^[^'"#\n\r]*?:(?=[\u00a0\u2000-\u200a\u202f\u3000])/m,
    advice:
      'the space after this colon is not a regular space (it may have been copied from a web page); retype it',
  },
  { pattern: /^[^'"#:\n\r]*(?=\uff1a)/m, advice: 'this is a full-width colon (：); type : and a space' },
  {
    pattern: /^(?=```)/m,
    advice: 'remove the lines with ```, which are Markdown and not part of the document',
  },
]

/** A character before `offset` that looks right and breaks the syntax; null when there is none. */
export function strayCharacterBefore(
  source: string,
  offset: number,
): { readonly at: number; readonly advice: string } | null {
  const read = source.slice(0, offset + 3)
  for (const { pattern, advice } of strays) {
    const match = pattern.exec(read)
    if (match !== null) return { at: match.index + match[0].length, advice }
  }
  return null
}
