import {
  exactItems,
  isLongInteger,
  isMapping,
  listForm,
  looksRounded,
  needsForm,
  parseExact,
  partOf,
  spellParameters,
  type Exact,
  type JsonValue,
  type Parameter,
  type ParameterType,
  type ValueForm,
} from '@celeriac/core'
import { z } from 'zod'
import { show } from '../values/show-value.ts'

/** Every message of a run carries all of its values. */
export const maxValueCharacters = 16_384

export type ValueReading = Exact | { readonly fault: string }

/** What a text spells in JSON. Anything else is returned as it is, for a schema to refuse. */
function readSpelled(given: Exact): Exact {
  if (typeof given.value !== 'string') return given
  try {
    return parseExact(given.value)
  } catch {
    return given
  }
}

/** As `readSpelled`, without the form. */
export const fromJson = (given: unknown): unknown => readSpelled({ value: given as JsonValue }).value

/** Reads a JSON object of values, as a query has it. */
export function parseGivenParameters(json: string): unknown {
  const { value, form } = readSpelled({ value: json })
  return isMapping(value) ? spellParameters(value, form, { isFromClient: true }) : value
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
  integer: [z.number().refine(Number.isInteger), 'a whole number'],
  number: [z.number(), 'a number'],
  boolean: [z.boolean().or(z.stringbool()), 'true or false'],
  date: [date, 'a date such as 2026-01-31'],
  datetime: [instant, 'a time with a time zone, such as 2026-01-31T02:00:00Z'],
  list: [
    z.array(z.union([text, z.number(), z.boolean()])),
    'a list of strings, numbers or booleans, such as ["a", "b"]',
  ],
}

/** Reads a value of a parameter. A fault continues a sentence that begins with the parameter's name. */
export function readValue(
  parameter: Pick<Parameter, 'type' | 'enum' | 'enumForm' | 'minimum' | 'maximum'>,
  given: unknown,
  givenForm: ValueForm = null,
): ValueReading {
  const { type, enum: choices, minimum = -Infinity, maximum = Infinity } = parameter
  const [schema, expected] = types[type]
  const isNumber = type === 'integer' || type === 'number'
  const read =
    isNumber || type === 'list'
      ? readSpelled({ value: given as JsonValue, form: givenForm })
      : { value: given as JsonValue }
  const { success, data: value } = (isNumber && isLongInteger(read) ? text : schema).safeParse(read.value)
  // A large float is whole only because it has lost digits.
  const isRounded = type === 'integer' && read.form === 'float' && !Number.isSafeInteger(value)
  if (!success || isRounded) return { fault: `must be ${expected}; got ${show(given)}` }
  const allowed = new Set(choices)
  const items = Array.isArray(value) ? exactItems({ value, form: read.form }) : [{ value, form: read.form }]
  for (const each of items) {
    if (choices !== undefined && !allowed.has(each.value))
      return { fault: `must be one of ${choices.slice(0, 20).map(show).join(', ')}; got ${show(each.value)}` }
    const item = isLongInteger(each) ? BigInt(each.value as string) : each.value
    if (typeof item !== 'number' && typeof item !== 'bigint') continue
    if (item < minimum) return { fault: `must be at least ${minimum}; got ${item}` }
    if (item > maximum) return { fault: `must be at most ${maximum}; got ${item}` }
  }
  const forms = items.map((each) => chooseForm(each, parameter))
  const form = Array.isArray(value) ? listForm(forms) : forms[0]
  return needsForm({ value, form }) ? { value, form } : { value }
}

/** A chosen number is as its `enum` has it, unless that lists both 1 and 1.0. */
function chooseForm(
  { value, form }: Exact,
  { type, enum: choices = [], enumForm }: Pick<Parameter, 'type' | 'enum' | 'enumForm'>,
): Exact['form'] {
  if (typeof value !== 'number') return form
  if (type === 'integer') return null
  const at = choices.indexOf(value)
  return at >= 0 && at === choices.lastIndexOf(value) ? partOf(enumForm, at) : form
}

/** Returns a fault if the client may have rounded a given number already. A text has all its digits. */
export function findRounding({ type }: Pick<Parameter, 'type'>, given: JsonValue): string | null {
  if ((type !== 'integer' && type !== 'number' && type !== 'list') || ![given].flat().some(looksRounded))
    return null
  return `must be ${types[type][1]}; got a number that is too large to be represented exactly, so write the value in quotes`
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
