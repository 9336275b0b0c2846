import { AppError, type JsonObject, type JsonValue } from '@celeriac/core'
import { z } from 'zod'

/**
 * These schemas accept jSON inside of a decoded body. What `JSON.parse` gave is JSON already, and checking it again value
 * by value is most of what a message costs; so only the outer kind is checked.
 */
export const jsonValue = z.unknown() as z.ZodType<JsonValue>
export const jsonArray = z.array(z.unknown()) as unknown as z.ZodType<JsonValue[]>
export const jsonObject = z.unknown().check((payload) => {
  const { value } = payload
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    payload.issues.push({ code: 'invalid_type', expected: 'record', input: value })
  else if (Object.hasOwn(value, '__proto__'))
    // Whoever assigns its members one by one would change what the object is.
    payload.value = Object.fromEntries(Object.entries(value).filter(([key]) => key !== '__proto__'))
}) as unknown as z.ZodType<JsonObject>

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true })
const looseDecoder = new TextDecoder()

const blockBytes = 8_192
let unused = new Uint8Array()

/** Small bodies share a block, as the buffers of Node.js do, because allocating costs more than encoding them. @internal */
export function encodeUtf8(text: string): Uint8Array {
  const mostBytes = text.length * 3
  if (mostBytes > blockBytes / 2) return encoder.encode(text)
  if (mostBytes > unused.length) unused = new Uint8Array(blockBytes)
  const bytes = unused.subarray(0, encoder.encodeInto(text, unused).written)
  unused = unused.subarray(bytes.length)
  return bytes
}

export const encodeJsonBody = (value: JsonValue | object): Uint8Array => encodeUtf8(JSON.stringify(value))

/** Throws BROKER_MESSAGE_MALFORMED when the bytes are not UTF-8 JSON. */
export function decodeJsonBody(body: Uint8Array): unknown {
  try {
    return JSON.parse(decoder.decode(body)) as unknown
  } catch (cause) {
    throw new AppError('BROKER_MESSAGE_MALFORMED', 'the message body is not JSON', { cause })
  }
}

/** Strings, which stay as they are, and the words for numbers that JSON does not have. */
const stringOrOddNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?Infinity|NaN/gs

export const nullOddNumbers = (text: string): string =>
  text.replace(stringOrOddNumber, (word) => (word.startsWith('"') ? word : 'null'))

/**
 * Decodes what Python's `json` writes. `NaN` and the infinities, which are not JSON, are read as null. Throws
 * BROKER_MESSAGE_MALFORMED.
 */
export function decodePythonJson(body: Uint8Array): unknown {
  try {
    return decodeJsonBody(body)
  } catch (error) {
    const text = looseDecoder.decode(body)
    if (!/NaN|Infinity/.test(text)) throw error
    return decodeJsonBody(encoder.encode(nullOddNumbers(text)))
  }
}

/** Checks a part of a message; throws BROKER_MESSAGE_MALFORMED with the path and text of each problem. */
export function parseWith<S extends z.ZodType>(schema: S, value: unknown, part: string): z.output<S> {
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  throw new AppError('BROKER_MESSAGE_MALFORMED', `the message ${part} does not match its schema`, {
    details: { problems: problemsOf({ [part]: parsed.error }) },
  })
}

const maxProblems = 20

/** Lists what the schemas found in the named parts of a message. */
export const problemsOf = (parts: Readonly<Record<string, z.ZodError | undefined>>): JsonObject[] =>
  Object.entries(parts)
    .flatMap(([part, error]) =>
      (error?.issues ?? []).map(({ path, message }) => ({
        path: [part, ...path.map(String)].join('.'),
        message,
      })),
    )
    .slice(0, maxProblems)
