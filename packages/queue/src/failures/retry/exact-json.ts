/**
 * Edits JSON that Python will read. A plain round trip would turn `1.0` into an integer, round large integers and fail on
 * `NaN`, so such numbers are held as marked strings in between.
 */
import type { TaskValue } from '@celeriac/celery'
import { decodeExact, parseExact, stringifyDecoded } from '@celeriac/core'
import { randomUUID } from 'node:crypto'

const mark = `number-${randomUUID()}:`
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?(?:\d[\d.eE+-]*|Infinity)|NaN/g
const marked = new RegExp(`"${mark}([^"]*)"`, 'g')
const markedInRepr = new RegExp(`'${mark}([^']*)'`, 'g')
const survivesRoundTrip = /^(?:"|\d{1,15}$)/

/** @throws SyntaxError */
export const parseExactJson = (text: string): TaskValue =>
  decodeExact(
    parseExact(
      text.replace(stringOrNumber, (token) => (survivesRoundTrip.test(token) ? token : `"${mark}${token}"`)),
    ),
  )

export const stringifyExactJson = (value: TaskValue): string => stringifyDecoded(value).replace(marked, '$1')

/** Does the same for the Python repr of a value. */
export const restoreNumbers = (repr: string): string => repr.replace(markedInRepr, '$1')

/** For serializers other than JSON, which write large integers from bigints and 1.0 from an `ExactNumber`. */
export const toPlainNumbers = (value: TaskValue): TaskValue =>
  JSON.parse(JSON.stringify(value), (_key, each: unknown) => {
    if (typeof each !== 'string' || !each.startsWith(mark)) return each
    const digits = each.slice(mark.length)
    if (/[.e]/i.test(digits)) return decodeExact(parseExact(digits))
    return /^-?\d+$/.test(digits) && !Number.isSafeInteger(Number(digits)) ? BigInt(digits) : Number(digits)
  }) as TaskValue
