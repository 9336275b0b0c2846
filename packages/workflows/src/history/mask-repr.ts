import { maskedValue, secretKeyPattern } from '@celeriac/contracts'

/**
 * Masks the values of secret-looking keys in a Python repr, both `'password': …` and `password=…`. The repr may be cut
 * anywhere, and Celery does not escape backslashes, so this does not parse it. In doubt, it masks too much.
 */
export function maskRepr(repr: string): string {
  const keys = /['"]([^'"]{1,100})['"]: ?|\b(\w{1,100})=/g
  let [masked, from] = ['', 0]
  for (let match = keys.exec(repr); match !== null; match = keys.exec(repr)) {
    if (!secretKeyPattern.test(match[1] ?? match[2] ?? '')) continue
    masked += `${repr.slice(from, keys.lastIndex)}'${maskedValue}'`
    from = keys.lastIndex = findEndOfValue(repr, keys.lastIndex)
  }
  return masked + repr.slice(from)
}

function findEndOfValue(repr: string, start: number): number {
  let depth = 0
  let quote: string | null = null
  for (let index = start; index < repr.length; index += 1) {
    const character = repr.charAt(index)
    if (quote !== null) {
      // The quote must be followed by a delimiter, or the scan has lost track of the quotes.
      const isEnd =
        character === quote && repr[index - 1] !== '\\' && /^[,:)\]}>]?$/.test(repr.charAt(index + 1))
      if (isEnd) quote = null
    } else if (character === "'" || character === '"') quote = character
    else if ('([{'.includes(character)) depth += 1
    else if (depth === 0 && ',)]}'.includes(character)) return index
    else if (')]}'.includes(character)) depth -= 1
  }
  return repr.length
}
