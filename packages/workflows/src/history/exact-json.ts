/**
 * Edits JSON that Python will read. A plain round trip would turn `1.0` into an integer, round large integers and fail on
 * `NaN`, so such numbers are held as marked strings in between.
 */
import type { TaskValue } from '@celeriac/celery'
import { randomUUID } from 'node:crypto'

const mark = `number-${randomUUID()}:`
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?(?:\d[\d.eE+-]*|Infinity)|NaN/g
const marked = new RegExp(`"${mark}([^"]*)"`, 'g')
const survivesRoundTrip = /^(?:"|\d{1,15}$)/

/** @throws SyntaxError */
export const parseExactJson = (text: string): TaskValue =>
  JSON.parse(
    text.replace(stringOrNumber, (token) => (survivesRoundTrip.test(token) ? token : `"${mark}${token}"`)),
  ) as TaskValue

export const stringifyExactJson = (value: TaskValue): string => JSON.stringify(value).replace(marked, '$1')
