import { createHash } from 'node:crypto'
import { encodeJson, type TaskCall, type TaskObject, type TaskValue } from '@celeriac/celery'
import { tasksPerSecond } from '../worker/plain/rate-limit.ts'
import type { LimitKey, TaskLimitOptions } from './limit-options.ts'

/** The parts of a task's declaration that its limits need. */
export interface LimitedDeclaration {
  readonly name: string
  readonly declared: TaskLimitOptions & { readonly takesFailure?: boolean }
  /** Binds the arguments to their parameters. */
  check(args: readonly TaskValue[], kwargs: TaskObject): unknown
  /** Parses the arguments as for the handler. */
  read(args: readonly TaskValue[], kwargs: TaskObject): unknown
}

/** A limit that lets one call run on behalf of others. */
export interface MergeLimit {
  readonly kind: 'unique' | 'debounce'
  readonly key: string
  /** `for` or `wait` */
  readonly periodMs: number
}

export interface LeaseLimit {
  readonly kind: 'concurrency' | MergeLimit['kind']
  readonly key: string
  readonly max: number
}

export interface RateLimit {
  readonly kind: 'rate'
  readonly key: string
  readonly intervalMs: number
}

/** The limits of one call, with their keys in the store. */
export interface CallLimits {
  readonly merge: MergeLimit | null
  /** Unique and debounced calls also take a lease, so that two calls of one key never run at once. */
  readonly leases: readonly LeaseLimit[]
  readonly rate: RateLimit | null
}

export const hasLimits = ({ unique, debounce, concurrency, rate }: TaskLimitOptions): boolean =>
  Boolean(unique ?? debounce ?? concurrency ?? rate)

export const intervalMsOf = (limit: string | number): number => 1_000 / (tasksPerSecond(limit) ?? 0)

/** Keys are hashed, because arguments can be secret or long. @throws what the schema or a key function throws */
export function resolveLimits(
  task: LimitedDeclaration,
  { args, kwargs }: Pick<TaskCall, 'args' | 'kwargs'>,
  prefix: string,
): CallLimits {
  const { unique, debounce, concurrency, rate } = task.declared
  const parsed = task.read(args, kwargs) as never
  const hashKey = (
    kind: string,
    { key, name }: { readonly key?: (args: never) => LimitKey; readonly name?: string },
    fallback: () => unknown = () => null,
  ): string => {
    const value = key === undefined ? fallback() : checkKey(key(parsed), kind, task.name)
    const scope = name === undefined ? ['task', task.name] : ['shared', name]
    const text = encodeJson([prefix, scope, value], { nonFinite: 'write' })
    return `${kind}:${createHash('sha256').update(text).digest('base64url').slice(0, 32)}`
  }
  // Parsed arguments may be class instances or hold random defaults, so the default key uses them as they were sent.
  const allArguments = (): unknown => sortKeys(task.check(args, kwargs))

  let merge: MergeLimit | null = null
  if (unique)
    merge = { kind: 'unique', key: hashKey('unique', unique, allArguments), periodMs: unique.for * 1_000 }
  if (debounce)
    merge = {
      kind: 'debounce',
      key: hashKey('debounce', debounce, allArguments),
      periodMs: debounce.wait * 1_000,
    }
  const leases: LeaseLimit[] = merge === null ? [] : [{ kind: merge.kind, key: `${merge.key}:run`, max: 1 }]
  if (concurrency)
    leases.push({ kind: 'concurrency', key: hashKey('concurrency', concurrency), max: concurrency.max })
  return {
    merge,
    leases,
    rate: rate ? { kind: 'rate', key: hashKey('rate', rate), intervalMs: intervalMsOf(rate.limit) } : null,
  }
}

const scalarTypes: ReadonlySet<string> = new Set(['string', 'number', 'bigint'])

/** A number and its text are one key, so that tasks with different schemas can share a limit. */
function checkKey(key: unknown, option: string, task: string): unknown {
  const toText = (part: unknown, isInList: boolean): unknown => {
    if (scalarTypes.has(typeof part)) return String(part)
    if (isInList && (part === null || typeof part === 'boolean')) return part
    const found = part === null ? 'null' : part instanceof Promise ? 'a promise' : typeof part
    throw new TypeError(
      `${option}.key of ${task} must return a string, a number or a list of them, not ${found}`,
    )
  }
  return Array.isArray(key) ? key.map((part) => toText(part, true)) : toText(key, false)
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys)
  if (typeof value !== 'object' || value === null) return value
  if (![Object.prototype, null].includes(Object.getPrototypeOf(value) as object | null)) return value
  const entries = Object.entries(value).toSorted(([left], [right]) => (left < right ? -1 : 1))
  return Object.fromEntries(entries.map(([name, each]) => [name, sortKeys(each)]))
}
