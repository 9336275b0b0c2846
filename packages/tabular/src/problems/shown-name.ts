const longestShown = 80

/** Characters that a reader does not see, or that turn the text around them. */
const unseen = /[\p{Cc}\p{Cf}\u2028\u2029]/gu

/** A name or a value in a message: in quotes, cut where it is long, with a sign for what cannot be seen. */
export function shownName(text: string): string {
  const cut =
    text.length > longestShown ? `${text.slice(0, longestShown).replace(/[\uD800-\uDBFF]$/, '')}…` : text
  return `"${cut.replaceAll(unseen, escaped)}"`
}

export const shownNames = (names: readonly string[]): string =>
  names.slice(0, 20).map(shownName).join(', ') + (names.length > 20 ? ` and ${names.length - 20} more` : '')

const escaped = (character: string): string => {
  const code = character.codePointAt(0) ?? 0
  return { 9: '\\t', 10: '\\n', 13: '\\r' }[code] ?? `\\u{${code.toString(16)}}`
}
