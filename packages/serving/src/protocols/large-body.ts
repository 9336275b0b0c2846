import type { BodyFormat } from '../rows/read-rows.ts'

/** To read one of this size takes about a millisecond: larger ones would make others wait. */
const mostAtOnce = 65_536

/** A body whose rows are read beside the event loop, when it is known which model they are for. */
export class LargeBody<Body> {
  readonly format: BodyFormat
  readonly bytes: Uint8Array
  readonly jsonBytes: number
  /** Reads it here and now. */
  readonly parse: () => Body

  constructor(format: BodyFormat, bytes: Uint8Array, parse: () => Body, jsonBytes = bytes.length) {
    this.format = format
    this.bytes = bytes
    this.jsonBytes = jsonBytes
    this.parse = parse
  }
}

/** The body at once when it is small. */
export const smallOrLarge = <Body>(
  format: BodyFormat,
  bytes: Uint8Array,
  parse: () => Body,
  jsonBytes?: number,
): Body | LargeBody<Body> =>
  bytes.length <= mostAtOnce ? parse() : new LargeBody(format, bytes, parse, jsonBytes)
