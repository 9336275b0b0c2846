/**
 * Some values change their type on the wire: a small bigint arrives as a number, a Buffer as a Uint8Array, and Python's UUID,
 * Decimal and dates as objects. Where a schema rejects such a value, it gets the same value in the type that it expects.
 * Python has no `undefined`, so a `None` that the schema rejects counts as absent.
 */
import { isTaggedValue, without, type TaskObject } from '@celeriac/celery'
import type { z } from 'zod'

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

/** Like `schema.safeParse`. Values that fit as they are cost nothing extra, and the input is not changed. */
export function parseWireValues(
  schema: z.ZodType,
  input: unknown,
  leniency?: Leniency,
): z.ZodSafeParseResult<unknown> {
  const parsed = parseConverted(schema, input, false, leniency)
  if (parsed.success) return parsed
  // If that does not help, the first error is the better one: it names the null that was sent.
  const withoutNulls = parseConverted(schema, input, true, leniency)
  return withoutNulls.success ? withoutNulls : parsed
}

function parseConverted(
  schema: z.ZodType,
  input: unknown,
  dropsNulls: boolean,
  leniency?: Leniency,
): z.ZodSafeParseResult<unknown> {
  let value = input
  for (let round = 0; ; round++) {
    const parsed = schema.safeParse(value, leniency as object | undefined)
    if (parsed.success || round === mostRounds) return parsed
    const conversions = findConversions(parsed.error.issues, value, [], dropsNulls, leniency)
    if (conversions.length === 0) return parsed
    value = applyConversions(value, conversions)
  }
}

function findConversions(
  issues: readonly z.core.$ZodIssue[],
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
      return [[path, without(value as TaskObject, ...issue.keys)]]
    if (issue.code === 'invalid_union')
      return (
        issue.errors
          .map((branch) => findConversions(branch, root, path, dropsNulls, leniency))
          .find((found) => found.length > 0) ?? []
      )
    const converted = convert(value, issue)
    return converted === undefined ? [] : [[path, converted]]
  })
}

function convert(value: unknown, issue: z.core.$ZodIssue): unknown {
  if (value instanceof Uint8Array && !Buffer.isBuffer(value))
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  const expected =
    issue.code === 'invalid_type'
      ? issue.expected
      : issue.code === 'invalid_value'
        ? typeof issue.values[0]
        : null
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
