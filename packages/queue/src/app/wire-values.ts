/**
 * Some values change their type on the wire: a small bigint arrives as a number, a Buffer as a Uint8Array, and Python's UUID,
 * Decimal and dates as objects. Where a schema rejects such a value, it gets the same value in the type that it expects.
 * Python has no `undefined`, so a `None` that the schema rejects counts as absent.
 */
import { isTaggedValue, without, type TaskObject } from '@celeriac/celery'
import {
  andThen,
  validate,
  type Issue,
  type MaybePromise,
  type Parsed,
  type TaskSchema,
} from './task-schema.ts'

type Path = readonly PropertyKey[]
type Container = Record<PropertyKey, unknown>
type Conversion = readonly [path: Path, value: unknown]

/** A conversion can uncover the next one, for example in a pipe or a union. */
const mostRounds = 4

/** These options are for arguments that an earlier schema has accepted. */
interface Leniency {
  readonly dropsUnknownKeys?: boolean
  readonly skipChecks?: boolean
}

/** `input` is the value that the schema has got, after the conversions. */
type Converted = Parsed & { readonly input: unknown }

/** Values that fit as they are cost nothing extra, and the input is not changed. */
export function parseWireValues(
  schema: TaskSchema,
  input: unknown,
  leniency?: Leniency,
): MaybePromise<Converted> {
  const first = validate(schema, input, leniency)
  const fits = !(first instanceof Promise) && first.error === undefined
  return fits ? { data: first.data, input } : parseConverted(schema, input, first, leniency)
}

function parseConverted(
  schema: TaskSchema,
  input: unknown,
  first: MaybePromise<Parsed>,
  leniency?: Leniency,
): MaybePromise<Converted> {
  const parse = (value: unknown, dropsNulls: boolean, round = 0): MaybePromise<Converted> =>
    andThen(round === 0 ? first : validate(schema, value, leniency), ({ data, error }) => {
      if (error === undefined) return { data, input: value }
      const conversions =
        round === mostRounds ? [] : findConversions(error.issues, value, [], dropsNulls, leniency)
      if (conversions.length === 0) return { error, input: value }
      return parse(applyConversions(value, conversions), dropsNulls, round + 1)
    })
  return andThen(parse(input, false), (parsed) =>
    parsed.error === undefined
      ? parsed
      : // If that does not help, the first error is the better one: it names the null that was sent.
        andThen(parse(input, true), (withoutNulls) =>
          withoutNulls.error === undefined ? withoutNulls : parsed,
        ),
  )
}

function findConversions(
  issues: readonly Issue[],
  root: unknown,
  base: Path,
  dropsNulls: boolean,
  leniency?: Leniency,
): Conversion[] {
  return issues.flatMap((issue): Conversion[] => {
    const path = [...base, ...issue.path]
    const value = path.reduce((parent, key) => (parent as Container | null | undefined)?.[key], root)
    if (value === null && dropsNulls) return [[path, undefined]]
    if (issue.code === 'unrecognized_keys' && leniency?.dropsUnknownKeys === true)
      return [[path, without(value as TaskObject, ...(issue.keys ?? []))]]
    if (issue.errors !== undefined)
      return (
        issue.errors
          .map((branch) => findConversions(branch, root, path, dropsNulls, leniency))
          .find((found) => found.length > 0) ?? []
      )
    const converted = convert(value, issue)
    return converted === undefined ? [] : [[path, converted]]
  })
}

function convert(value: unknown, issue: Issue): unknown {
  if (value instanceof Uint8Array && !Buffer.isBuffer(value))
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  const expected = issue.code === 'invalid_value' ? typeof issue.values?.[0] : issue.expected
  // Python, and releases up to 0.6.0, write a large whole number as digits. It converts only if no digit is lost.
  if (expected === 'number' && typeof value === 'bigint' && String(Number(value)) === String(value))
    return Number(value)
  if (expected === 'bigint' && Number.isSafeInteger(value)) return BigInt(value as number)
  if (expected === 'string' && isTaggedValue(value)) return value.toString()
  if (expected === 'string' && value instanceof Date) return value.toJSON() ?? undefined
  return undefined
}

function applyConversions(root: unknown, conversions: readonly Conversion[]): unknown {
  const copies = new Set<unknown>()
  const replace = (node: unknown, [key, ...rest]: Path, value: unknown): unknown => {
    if (key === undefined) return value
    const copy = (
      copies.has(node) ? node : Array.isArray(node) ? node.slice() : { ...(node as object) }
    ) as Container
    copies.add(copy)
    copy[key] = replace(copy[key], rest, value)
    return copy
  }
  return conversions.reduce((node, [path, value]) => replace(node, path, value), root)
}
