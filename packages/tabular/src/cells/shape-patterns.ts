/**
 * Regular expressions for the usual cells of each shape, over UTF-8 bytes that were decoded as Latin-1. A pattern may miss
 * cells of its shape. It never matches a cell of another form, and has only one way to match, so a failure is quick.
 */
import { shapes } from './cell-shape.ts'
import { longestExact } from './column-survey.ts'

const integer = String.raw`-?(?:[1-9]\d{0,17}|0)`
const date = String.raw`\d\d\d\d-(?:(?:0[1-9]|1[0-2])-(?:0[1-9]|1\d|2[0-8])|(?:0[13-9]|1[0-2])-(?:29|30)|(?:0[13578]|1[02])-31)`
const clock = String.raw`(?:[01]\d|2[0-3]):[0-5]\d`
const datetime = String.raw`${date}[T ]${clock}(?::[0-5]\d(?:\.\d{1,6})?)?`
/** No character that `trim` removes starts with one of these bytes. */
const lead = String.raw`\xc3-\xe0\xe4-\xee\xf0-\xf4`
const keywords = 'true|false|inf|infinity'.replaceAll(/\w/g, (letter) => `[${letter}${letter.toUpperCase()}]`)

/** A pattern for exactly the UTF-8 bytes of a text. */
export const escapeBytes = (text: string): string =>
  Buffer.from(text)
    .toString('latin1')
    .replaceAll(/\W/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)

/** V8 unrolls up to three repetitions. A longer loop backtracks through every short cell, which doubles the time of a scan. */
const repeatUnrolled = (atom: string, count: number): string =>
  `${atom}{3}`.repeat(Math.floor(count / 3)) + `${atom}{${count % 3}}`

/** `ends` lists the bytes that end the cell, as in a character class. Returns null if the shape has no pattern there. */
export function writeShapePattern(
  shape: number,
  decimalSign: string,
  ends: string,
  skipsLongNumbers: boolean,
): string | null {
  if (shape === shapes.integer) return integer
  const tooLong = repeatUnrolled(`[^${ends}]`, longestExact + 1)
  const whole = skipsLongNumbers ? String.raw`(?!${tooLong})-?(?:[1-9]\d*|0)` : integer
  if (shape === shapes.decimal && !new RegExp(`[${ends}]`).test(decimalSign))
    return String.raw`${whole}${escapeBytes(decimalSign)}\d+(?:[eE][+-]?\d\d?)?`
  if (shape === shapes.date) return date
  if (shape === shapes.datetime) return datetime
  if (shape === shapes.zoned) return `${datetime}(?:Z|[+-]${clock})`
  if (shape !== shapes.text) return null
  return String.raw`(?!(?:${keywords})[${ends}])[A-Za-z${lead}][^${ends}]*(?<=[!-~]|[${lead}][\x80-\xbf]{1,3})`
}
