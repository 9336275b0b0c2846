/** Finds the keys that a schema drops, in any library: those that it neither reads nor passes on. */
import { isPlain } from '../durable/value-changes.ts'
import { andThen, validate, type MaybePromise, type TaskSchema } from './task-schema.ts'

type Path = readonly string[]
type Container = Record<string, unknown>

/**
 * A caller that has dropped the unknown keys of nested objects names the task in this header. Only then is such a key the
 * sign of a newer schema. Other callers may pass whole records, and expect the worker to drop what it does not need.
 */
export const checkedHeader = 'celeriac_checked'

export interface Comparison {
  /** The input has these keys, and the output does not. */
  readonly absent: Path[]
  /** The schema has parsed an object below the top. */
  hasNested: boolean
  /** It has parsed an instance of a class, whose fields show only once it is serialized. */
  hasInstance: boolean
}

export function compareKeys(input: unknown, output: unknown, mostDepth = Infinity): Comparison {
  const found: Comparison = { absent: [], hasNested: false, hasInstance: false }
  const visit = (given: unknown, made: unknown, path: Path): void => {
    if (given === made || !isPlain(made) || typeof given !== 'object' || given === null) return
    if (!isPlain(given)) return void (found.hasInstance = true)
    const isList = Array.isArray(given)
    if (isList !== Array.isArray(made) || (isList && given.length !== made['length'])) return
    found.hasNested ||= !isList && path.length > 0
    for (const [key, value] of Object.entries(given)) {
      if (value !== undefined && !Object.hasOwn(made, key)) found.absent.push([...path, key])
      else if (typeof value === 'object' && path.length + 1 < mostDepth)
        visit(value, made[key], [...path, key])
    }
  }
  visit(input, output, [])
  return found
}

/** A transform may have used an absent key, so the schema runs again on a copy that notes what it reads. */
export function keepUnread(
  schema: TaskSchema,
  input: unknown,
  absent: readonly Path[],
): MaybePromise<readonly Path[]> {
  if (absent.length === 0) return absent
  const unread = new Set(absent)
  const watched = editKeys(input, absent, (holder, key, path) => {
    const value = holder[key]
    Object.defineProperty(holder, key, { get: () => (unread.delete(path), value), set: () => {} })
  })
  return andThen(validate(schema, watched), ({ data }) => {
    // An object that the schema has passed on whole keeps its keys, so reading the output counts too.
    const passedOn = new Set([data])
    for (const each of passedOn)
      if (typeof each === 'object' && each !== null && !ArrayBuffer.isView(each))
        for (const value of Object.values(each)) passedOn.add(value)
    return [...unread]
  })
}

export const dropKeys = <Value>(input: Value, paths: readonly Path[]): Value =>
  editKeys(input, paths, (holder, key) => Reflect.deleteProperty(holder, key)) as Value

/** Copies the containers on the way to each key, and edits the copies. */
function editKeys(
  input: unknown,
  paths: readonly Path[],
  edit: (holder: Container, key: string, path: Path) => unknown,
): unknown {
  const copies = new Set<unknown>()
  const root: Container = { input }
  for (const path of paths) {
    let holder = root
    for (const key of ['input', ...path.slice(0, -1)]) {
      const inner = holder[key] as Container
      if (!copies.has(inner)) copies.add((holder[key] = Array.isArray(inner) ? inner.slice() : { ...inner }))
      holder = holder[key] as Container
    }
    edit(holder, path.at(-1) ?? '', path)
  }
  return root['input']
}
