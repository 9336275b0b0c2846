/**
 * Classifies the bytes of a cell without making a string. All cells of one shape have the same form in a column, so only
 * its first cells need `formOf`. The shapes cover the usual spellings only: `unknown` is always a correct answer.
 */
import type { DeclaredType } from './cell-form.ts'
import type { Notation } from './notation.ts'

export const shapes = { unknown: 0, integer: 1, decimal: 2, date: 3, datetime: 4, zoned: 5, text: 6 } as const
export const shapeCount = 7
/** The functions here may read so many bytes past the end of a cell. */
export const paddingBytes = 16

const [space, plus, minus, point, slash, zero, colon] = [0x20, 0x2b, 0x2d, 0x2e, 0x2f, 0x30, 0x3a]
const [upperT, upperZ, lowerE] = [0x54, 0x5a, 0x65]
/** The four bytes that end a time such as `2025-01-31 10:00 UTC`. */
const spaceUtc = 0x20555443
const lowerCaseBit = 0x20
const daysOfMonth = [0, 31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]

const isDigit = (byte: number): boolean => byte >= zero && byte <= zero + 9

/** Tests four bytes at a time, which avoids a mispredicted branch for most numbers. */
function skipDigits(bytes: DataView, from: number): number {
  for (let at = from; ; at += 4) {
    const values = bytes.getInt32(at) ^ 0x30303030
    // Adding 0x76 sets the top bit of each byte above 9.
    const others = (((values & 0x7f7f7f7f) + 0x76767676) | values) & 0x80808080
    if (others !== 0) return at + (Math.clz32(others) >> 3)
  }
}

/** Returns the end of the integer that starts here, or -1. Leading zeros and 19 digits need `formOf`. */
export function findIntegerEnd(bytes: DataView, from: number): number {
  const first = from + Number(bytes.getUint8(from) === minus)
  const end = skipDigits(bytes, first)
  return end === first || end - first > (bytes.getUint8(first) === zero ? 1 : 18) ? -1 : end
}

/** Returns the end of the digits and the exponent that follow a decimal sign, or -1. */
export function findFractionEnd(bytes: DataView, from: number): number {
  const end = skipDigits(bytes, from)
  if (end === from) return -1
  return (bytes.getUint8(end) | lowerCaseBit) === lowerE ? findExponentEnd(bytes, end + 1) : end
}

function findExponentEnd(bytes: DataView, from: number): number {
  const first = bytes.getUint8(from) === minus || bytes.getUint8(from) === plus ? from + 1 : from
  const end = skipDigits(bytes, first)
  // A longer exponent may overflow, which makes the cell text.
  return end > first && end - first <= 2 ? end : -1
}

/** The shape of a cell as the file has it between its quotes. */
export function shapeOf(bytes: DataView, start: number, end: number, decimalSign: number): number {
  if (start === end) return shapes.unknown
  const first = bytes.getUint8(start)
  if (first >= plus && first <= zero + 9 && first !== slash) {
    const whole = findIntegerEnd(bytes, start)
    if (whole === end) return shapes.integer
    if (whole >= 0 && bytes.getUint8(whole) === decimalSign && findFractionEnd(bytes, whole + 1) === end)
      return shapes.decimal
    const moment = momentShapeOf(bytes, start, end)
    if (moment !== shapes.unknown || !isDigit(first) || !hasWordByte(bytes, start, end)) return moment
    if (end - start > 4 && bytes.getUint32(end - 4) === spaceUtc) return shapes.unknown
  } else if (mayBeKeyword(first, end - start)) return shapes.unknown
  let last = end - 1
  while ((bytes.getUint8(last) & 0xc0) === 0x80) last--
  return isBlankAt(bytes, start) || isBlankAt(bytes, last) ? shapes.unknown : shapes.text
}

/** The words true, false, inf and infinity, in any case. */
function mayBeKeyword(first: number, length: number): boolean {
  const letter = first | lowerCaseBit
  if (letter === 0x74) return length === 4
  return letter === 0x66 ? length === 5 : letter === 0x69 && (length === 3 || length === 8)
}

/** Finds a slash or a letter that no number or ISO date has. */
function hasWordByte(bytes: DataView, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    const byte = bytes.getUint8(at)
    const letter = byte | lowerCaseBit
    const isLetter = letter >= 0x61 && letter <= 0x7a
    if (byte === slash || (isLetter && letter !== lowerE && byte !== upperT && byte !== upperZ)) return true
  }
  return false
}

/** True for control characters and for all that `trim` removes. */
function isBlankAt(bytes: DataView, at: number): boolean {
  const lead = bytes.getUint8(at)
  if (lead < 0x80 || lead >= 0xf0) return lead <= space
  const second = bytes.getUint8(at + 1) & 0x3f
  const code =
    lead < 0xe0
      ? ((lead & 0x1f) << 6) | second
      : ((lead & 0x0f) << 12) | (second << 6) | (bytes.getUint8(at + 2) & 0x3f)
  return /\s/.test(String.fromCharCode(code))
}

/** Returns 100, which no range allows, unless both bytes are digits. */
function readPair(bytes: DataView, at: number): number {
  const tens = bytes.getUint8(at)
  const ones = bytes.getUint8(at + 1)
  return isDigit(tens) && isDigit(ones) ? 10 * (tens - zero) + ones - zero : 100
}

const isClock = (bytes: DataView, at: number): boolean =>
  readPair(bytes, at) < 24 && bytes.getUint8(at + 2) === colon && readPair(bytes, at + 3) < 60

function momentShapeOf(bytes: DataView, start: number, end: number): number {
  if (end - start < 10 || skipDigits(bytes, start) !== start + 4) return shapes.unknown
  const day = readPair(bytes, start + 8)
  const isDay = day >= 1 && day <= (daysOfMonth[readPair(bytes, start + 5)] ?? 0)
  if (!isDay || bytes.getUint8(start + 4) !== minus || bytes.getUint8(start + 7) !== minus)
    return shapes.unknown
  if (end === start + 10) return shapes.date
  if (
    (bytes.getUint8(start + 10) !== upperT && bytes.getUint8(start + 10) !== space) ||
    !isClock(bytes, start + 11)
  )
    return shapes.unknown
  let at = start + 16
  if (at < end && bytes.getUint8(at) === colon && readPair(bytes, at + 1) < 60) {
    at += 3
    const digits = bytes.getUint8(at) === point ? skipDigits(bytes, at + 1) - at - 1 : 0
    if (digits >= 1 && digits <= 6) at += digits + 1
  }
  if (at === end) return shapes.datetime
  const isOffset =
    end === at + 6 && (bytes.getUint8(at) === plus || bytes.getUint8(at) === minus) && isClock(bytes, at + 1)
  return isOffset || (end === at + 1 && bytes.getUint8(at) === upperZ) ? shapes.zoned : shapes.unknown
}

/** False if `cellReader` may read two cells of this shape differently. */
export function isShapeUniform(shape: number, { dateFormat }: Notation, declared?: DeclaredType): boolean {
  if (declared === 'string') return true
  if (declared === 'boolean' || declared?.startsWith('amount')) return false
  if (declared === 'integer') return shape === shapes.integer
  const isNumber = shape === shapes.integer || shape === shapes.decimal
  if (declared === 'number') return isNumber
  // A format such as %m.%Y makes dates of some numbers.
  const fitsNumbers = (format: string): boolean =>
    /^-?\d*[.,]?\d*(?:e[+-]?\d*)?$/i.test(format.replaceAll(/%./g, ''))
  return dateFormat === null || (isNumber && !fitsNumbers(dateFormat))
}
