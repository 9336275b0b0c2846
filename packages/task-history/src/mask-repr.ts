import { isSecretName, maskedValue } from '@celeriac/core'

/**
 * Masks the values of secret-looking keys in a Python repr, both `'password': …` and `password=…`. The repr may be cut
 * anywhere, and Celery does not escape backslashes, so this does not parse it. In doubt, it masks too much.
 */
export function maskRepr(repr: string): string {
  let [masked, from] = ['', 0]
  for (const [start, end] of findSecretSpans(repr)) {
    masked += `${repr.slice(from, start)}'${maskedValue}'`
    from = end
  }
  return masked + repr.slice(from)
}

/** As in a worker's records: masking a shorter value everywhere would garble the text and hide nothing. */
const shortestValue = 3
const literal = /b?'([^']*)'(:)?|(-?\d[\d.e+-]*)|None|True|False|[()[\]{},: ]/gy
/** A cut value is not known in full, and an error would spell these characters in another way. */
const cutOrEscaped = /\.\.\.|\\|(?! )[\p{C}\p{Z}]/u

/** Returns the strings and numbers that `maskRepr` hides, or null if some of them cannot be read exactly. */
export function findMaskedValues(repr: string): string[] | null {
  const values: string[] = []
  for (const [start, end] of findSecretSpans(repr)) {
    const text = repr.slice(start, end)
    const tokens = [...text.matchAll(literal)]
    if (cutOrEscaped.test(text) || tokens.map(([token]) => token).join('') !== text) return null
    for (const [, string, colon, number] of tokens)
      if (colon === undefined) values.push(string ?? number ?? '')
  }
  return values.filter((value) => value.length >= shortestValue && value !== maskedValue)
}

function* findSecretSpans(repr: string): Generator<readonly [start: number, end: number]> {
  const keys = /['"]([^'"]{1,100})['"]: ?|\b(\w{1,100})=/g
  for (let match = keys.exec(repr); match !== null; match = keys.exec(repr)) {
    if (!isSecretName(match[1] ?? match[2] ?? '')) continue
    const start = keys.lastIndex
    keys.lastIndex = findEndOfValue(repr, start)
    yield [start, keys.lastIndex]
  }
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
