/** Describes a value by its differences from one that JSON has carried, so that every run can rebuild it. */
import { isDeepStrictEqual } from 'node:util'
import { isTaggedValue } from '@celeriac/celery'

type Container = Record<string | number, unknown>
type Path = readonly (string | number)[]

/** Stands for a class instance or a function, which only the code that made it can make again. */
export const opaque = Symbol('opaque')

/** Builds the value for each kind of change, from the change's data or else from the value that it replaces. */
const makers = {
  value: (given: unknown) => given,
  undefined: () => undefined,
  opaque: () => opaque,
  number: (given: unknown) => Number(given),
  bigint: (given: unknown) => BigInt(given as string),
  date: (given: unknown) => new Date(given as number),
  buffer: (given: unknown) => Buffer.from(given as Uint8Array),
  array: (length: unknown, old: unknown) =>
    Array.from({ length: length as number }, (_, index) => fieldOf(old, index)),
  object: (keys: unknown, old: unknown) =>
    Object.fromEntries((keys as string[]).map((key) => [key, fieldOf(old, key)])),
}

export type Change = readonly [path: Path, kind: keyof typeof makers, value?: unknown]

export const isPlain = (value: unknown): value is Container =>
  typeof value === 'object' &&
  value !== null &&
  Object.getPrototypeOf(value) === (Array.isArray(value) ? Array.prototype : Object.prototype)

export const fieldOf = (value: unknown, key: string | number): unknown =>
  isPlain(value) && Object.hasOwn(value, key) ? value[key] : undefined

/** Changes `base` in place. */
export function applyChanges(base: unknown, changes: readonly Change[] = []): unknown {
  const root = [base]
  for (const [path, kind, ...own] of changes) {
    const keys = [0, ...path]
    const last = keys.pop() ?? 0
    const parent = keys.reduce<unknown>(fieldOf, root) as Container
    parent[last] = makers[kind](own.length > 0 ? own[0] : parent[last], parent[last])
  }
  return root[0]
}

/** Lists the changes that turn `base` into `value`, parents first. */
export function findChanges(
  base: unknown,
  value: unknown,
  path: Path = [],
  parents: readonly unknown[] = [],
): Change[] {
  if (Object.is(base, value)) return []
  if (!isPlain(value) || parents.includes(value) || Object.getOwnPropertySymbols(value).length > 0)
    return isSame(base, value) ? [] : [[path, ...describeLeaf(base, value)]]
  const keys = Object.keys(value)
  const inside = [...parents, value]
  const changes = keys.flatMap((key) => findChanges(fieldOf(base, key), value[key], [...path, key], inside))
  const isList = Array.isArray(value)
  if (isPlain(base) && Array.isArray(base) === isList && isDeepStrictEqual(Object.keys(base), keys))
    return changes
  return [isList ? [path, 'array', value.length] : [path, 'object', keys], ...changes]
}

/** The text of a tagged value is in a private field. */
const isSame = (base: unknown, value: unknown): boolean =>
  isDeepStrictEqual(base, value) && (!isTaggedValue(base) || String(base) === String(value))

function describeLeaf(base: unknown, value: unknown): readonly [Change[1], unknown?] {
  if (value === undefined) return ['undefined']
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return ['value', value]
  if (typeof value === 'number') return ['number', String(value)]
  if (typeof value === 'bigint') return ['bigint', String(value)]
  if (Object.getPrototypeOf(value) === Date.prototype) return ['date', (value as Date).getTime()]
  if (!Buffer.isBuffer(value)) return ['opaque']
  return base instanceof Uint8Array && value.equals(base) ? ['buffer'] : ['buffer', value]
}

/** Lists the places where JSON has changed a type that it can get back. `stored` is `value` after its way through JSON. */
export function findCasts(stored: unknown, value: unknown, path: Path = []): Change[] {
  if (Buffer.isBuffer(value)) return [[path, 'buffer']]
  if (value === undefined) return stored === null ? [[path, 'undefined']] : []
  if (typeof value === 'bigint') return typeof stored === 'number' ? [[path, 'bigint']] : []
  if (typeof value === 'number') return typeof stored === 'bigint' ? [[path, 'number']] : []
  if (typeof value !== 'object' || value === null) return []
  if ('toJSON' in value && typeof value.toJSON === 'function') return findCasts(stored, value.toJSON(), path)
  if (!isPlain(stored)) return []
  return Object.keys(stored).flatMap((key) => {
    const own = (value as Container)[key]
    return own === stored[key] ? [] : findCasts(stored[key], own, [...path, key])
  })
}
