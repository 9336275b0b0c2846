/** A value that survives JSON unchanged. Parameters, results and errors are of this kind. */
export type JsonValue = string | number | boolean | null | readonly JsonValue[] | JsonObject
export interface JsonObject {
  readonly [key: string]: JsonValue
}

/** True for any object but an array. It does not check the members. */
export const isMapping = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** A moment as milliseconds since the Unix epoch. Core never reads a clock: instants come in from outside. */
export type Instant = number

/** Returns the first number of a JSON text that parsing would change. An integer beyond 2^53 must print as it was written. */
export function findRoundedNumber(json: string): string | undefined {
  return json.match(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/gi)?.find((token) => {
    if (token.startsWith('"')) return false
    const number = Number(token)
    const digits = /^(-?\d+)(?:\.0+)?$/.exec(token)?.[1]
    if (digits === undefined) return !Number.isFinite(number)
    return !Number.isSafeInteger(number) && String(number) !== digits
  })
}
