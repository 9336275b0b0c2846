import type { JsonValue, Parameter, ParameterType } from '@celeriac/core'
import { z } from 'zod'
import { show } from '../values/show-value.ts'

/** Every message of a run carries all of its values. */
export const maxValueCharacters = 16_384

export type ValueReading = { readonly value: JsonValue } | { readonly fault: string }

/** What a text spells in JSON. Anything else is returned as it is, for a schema to refuse. */
export function fromJson(given: unknown): unknown {
  if (typeof given !== 'string') return given
  try {
    return JSON.parse(given)
  } catch {
    return given
  }
}

/** The database can store neither a NUL nor half a surrogate pair. */
const text = z.string().refine((value) => !value.includes('\0') && !/\p{Cs}/u.test(value))
const date = z.iso.date().refine((value) => value >= '0001')
const instant = z.iso
  .datetime({ offset: true })
  .or(date)
  .transform((at) => new Date(at).toISOString())

/** A command line and a query have only texts, so a text is accepted wherever it spells a value of the type. */
const types: Readonly<Record<ParameterType, readonly [z.ZodType<JsonValue>, string]>> = {
  string: [text, 'a text'],
  integer: [z.preprocess(fromJson, z.int()), 'a whole number'],
  number: [z.preprocess(fromJson, z.number()), 'a number'],
  boolean: [z.boolean().or(z.stringbool()), 'true or false'],
  date: [date, 'a date such as 2026-01-31'],
  datetime: [instant, 'a time with a time zone, such as 2026-01-31T02:00:00Z'],
  list: [
    z.preprocess(fromJson, z.array(z.union([text, z.number(), z.boolean()]))),
    'a list of strings, numbers or booleans, such as ["a", "b"]',
  ],
}

/** Reads a value of a parameter. A fault continues a sentence that begins with the parameter's name. */
export function readValue(
  parameter: Pick<Parameter, 'type' | 'enum' | 'minimum' | 'maximum'>,
  given: unknown,
): ValueReading {
  const { type, enum: choices, minimum = -Infinity, maximum = Infinity } = parameter
  const [schema, expected] = types[type]
  const { success, data: value } = schema.safeParse(given)
  if (!success) return { fault: `must be ${expected}; got ${show(given)}` }
  const allowed = new Set(choices)
  for (const item of Array.isArray(value) ? (value as readonly JsonValue[]) : [value]) {
    if (choices !== undefined && !allowed.has(item))
      return { fault: `must be one of ${choices.slice(0, 20).map(show).join(', ')}; got ${show(item)}` }
    if (typeof item !== 'number') continue
    if (item < minimum) return { fault: `must be at least ${minimum}; got ${item}` }
    if (item > maximum) return { fault: `must be at most ${maximum}; got ${item}` }
  }
  return { value }
}

/**
 * Returns a fault if reading a given value as a number would round it, or may have rounded it already. A JSON number
 * arrives without its digits, so integers between 2^53 and 1e21 are refused, except round ones such as 1e18. Larger
 * ones are printed as floats.
 */
export function findRounding({ type }: Pick<Parameter, 'type'>, given: unknown): string | null {
  if (type !== 'integer' && type !== 'number' && type !== 'list') return null
  const tokens = (typeof given === 'string' ? given : JSON.stringify(given)).match(
    /"(?:[^"\\]|\\.)*"|\d[\d.e+-]*/gi,
  )
  const isRounded = (token: string): boolean =>
    /^\d{10,}[1-9]0*(?:\.0*)?$/.test(token) && !Number.isSafeInteger(Number(token))
  if (tokens?.some(isRounded) !== true) return null
  const advice = type === 'list' ? 'write it in quotes' : 'declare the type string, and write it in quotes'
  return `must be ${types[type][1]}; got a number that is too large to be represented exactly, so ${advice}`
}

/** Values as a request gives them. Whether they fit is known only together with the document. */
export const givenParametersSchema = z
  .record(
    z.string().max(100),
    z.union([text, z.number(), z.boolean(), z.array(z.union([text, z.number(), z.boolean()]))], {
      error: 'expected a string without NUL, a number, a boolean or a list of those',
    }),
  )
  .describe("Values for the document's `parameters`, by name.")
