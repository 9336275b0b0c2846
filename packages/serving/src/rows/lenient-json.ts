import { bodyNotJson, checkJsonDepth, decodeUtf8 } from '@celeriac/runtime/http'

/**
 * JSON as Python writes it: `NaN` and `Infinity`, which JSON has not, are what pandas and numpy make of missing and
 * infinite cells. NaN counts as missing, null; an infinity stays one, for whoever checks numbers. Text that is JSON costs
 * nothing more. Throws VALIDATION_BODY_INVALID.
 */
export function parseLenientJson(bytes: Uint8Array): unknown {
  const text = decodeUtf8(bytes)
  return checkJsonDepth(parseText(text), text)
}

/**
 * As `parseLenientJson`, for a body that `check` validates. Below the keys `holders`, an integer beyond 2^53 then becomes
 * a bigint with the digits that were sent. Only a body with such an integer is parsed twice.
 */
export function parseRowsJson<Body extends object>(
  bytes: Uint8Array,
  holders: readonly (keyof Body & string)[],
  check: (value: unknown) => Body,
): Body {
  const text = decodeUtf8(bytes)
  const body = check(checkJsonDepth(parseText(text), text))
  if (!mayHaveLong.test(text)) return body
  const spelled = parseText(replaceOutsideStrings(text, quoteOrLong, (digits) => `"${digits}"`))
  restoreDigits(body, spelled, holders)
  return body
}

const mayHaveLong = /[:,[\s-]\d{16}/
const quoteOrLong = /"|(?<=[:,[\s])-?\d{16,20}(?=[,\]}\s])/g

function restoreDigits(container: object, spelled: unknown, keys: readonly string[]): void {
  const parts = container as Record<string, unknown>
  for (const key of keys) {
    const [part, digits] = [parts[key], (spelled as Record<string, unknown>)[key]]
    if (typeof part === 'object' && part !== null) restoreDigits(part, digits, Object.keys(part))
    else if (typeof part === 'number' && typeof digits === 'string' && !Number.isSafeInteger(part))
      parts[key] = BigInt(digits)
  }
}

function parseText(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    const repaired = replaceOutsideStrings(text, quoteOrWord, (word) => words[word] ?? word)
    try {
      if (repaired !== text) return JSON.parse(repaired)
    } catch {
      // The first complaint is about what was sent.
    }
    throw bodyNotJson(cause)
  }
}

const words: Readonly<Record<string, string>> = {
  NaN: 'null',
  '-NaN': 'null',
  Infinity: '1e999',
  '-Infinity': '-1e999',
}
const quoteOrWord = /"|-?(?:NaN|Infinity)\b/g

/**
 * `pattern` must also match a quote. Strings are skipped by hand: a pattern that matches them as well takes a time that
 * grows with the square of a string that has no end.
 */
function replaceOutsideStrings(text: string, pattern: RegExp, replace: (found: string) => string): string {
  const parts: string[] = []
  let copied = 0
  pattern.lastIndex = 0
  for (let found = pattern.exec(text); found !== null; found = pattern.exec(text)) {
    const [what] = found
    if (what === '"') pattern.lastIndex = endOfString(text, found.index)
    else {
      parts.push(text.slice(copied, found.index), replace(what))
      copied = pattern.lastIndex
    }
  }
  return parts.join('') + text.slice(copied)
}

/** Behind the string that starts at `start`. */
function endOfString(text: string, start: number): number {
  let quote = text.indexOf('"', start + 1)
  while (quote !== -1 && isEscaped(text, quote)) quote = text.indexOf('"', quote + 1)
  return quote === -1 ? text.length : quote + 1
}

function isEscaped(text: string, at: number): boolean {
  let before = at
  while (text[before - 1] === '\\') before -= 1
  return (at - before) % 2 === 1
}
