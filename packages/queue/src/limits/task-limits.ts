import { encodeJson, type TaskCall, type TaskObject, type TaskValue } from '@celeriac/celery'
import { RecentMap } from '@celeriac/runtime'
import type { FoundKeys } from './call-note.ts'
import {
  describeType,
  digest,
  listLimits,
  readConstant,
  resolveValue,
  type DeclaredLimit,
} from './declared-limits.ts'
import type { TaskLimitOptions } from './limit-options.ts'
import { formatLine, formatValueRule, type LinePart } from './stores/line-text.ts'

/** The parts of a task's declaration that its limits need. */
export interface LimitedDeclaration {
  readonly name: string
  readonly declared: TaskLimitOptions & {
    readonly takesFailure?: boolean
    readonly acksLate?: boolean
    readonly durable?: boolean
    readonly rateLimit?: unknown
  }
  /** Binds the arguments to their parameters. */
  check(args: readonly TaskValue[], kwargs: TaskObject): unknown
  /** Parses the arguments as for the handler. */
  read(args: readonly TaskValue[], kwargs: TaskObject, isAccepted?: boolean, found?: FoundKeys): unknown
}

/** A limit that lets one call run on behalf of others. */
export interface MergeLimit {
  readonly kind: 'unique' | 'debounce'
  readonly key: string
  /** `for` or `wait` */
  readonly periodMs: number
  /** The longest that a burst of debounced calls lasts. */
  readonly longestMs: number
  readonly isCoalescing?: boolean
}

export interface LeaseLimit {
  readonly kind: 'concurrency' | MergeLimit['kind'] | 'claim'
  readonly key: string
  readonly max: number
}

/** The limits of one call, with their keys in the store. */
export interface CallLimits {
  readonly merge: MergeLimit | null
  /** Unique and debounced calls also take a lease, so that two calls of one key never run at once. */
  readonly leases: readonly LeaseLimit[]
  /** Names its leases and its rate. Calls with the same line wait for the same things. */
  readonly line: string
  /** The key of each of the task's `listLimits`. */
  readonly keys: readonly string[]
  /** The key whose calls keep their order. */
  readonly orderKey: string | null
  /** The first of its limits, for metrics. */
  readonly kind: 'concurrency' | 'rate' | MergeLimit['kind']
}

const mergeRule = 'one'

const knownLimits = new WeakMap<LimitedDeclaration, readonly DeclaredLimit[]>()

export function findLimits(task: LimitedDeclaration): readonly DeclaredLimit[] {
  let limits = knownLimits.get(task)
  if (limits === undefined) knownLimits.set(task, (limits = listLimits(task.name, task.declared)))
  return limits
}

/** The values of a task's rules. */
export function describeRules(task: LimitedDeclaration): Readonly<Record<string, number>> {
  const rules: Record<string, number> = { [mergeRule]: 1 }
  for (const limit of findLimits(task)) {
    const value = readConstant(limit)
    if (value !== null) rules[limit.rule] = value
  }
  return rules
}

export const hasLimits = ({ unique, debounce, concurrency, rate }: TaskLimitOptions): boolean =>
  [unique, debounce, concurrency, rate].flat().some(Boolean)

/**
 * Keys are hashed, because arguments can be secret or long. A call keeps its `heldKey` when it is retried with other arguments.
 * @throws what the schema or a function of the limits throws
 */
export function resolveLimits(
  task: LimitedDeclaration,
  { args, kwargs, isAccepted }: Pick<TaskCall, 'args' | 'kwargs'> & { readonly isAccepted?: boolean },
  prefix: string,
  heldKey?: string,
  found?: FoundKeys,
): CallLimits {
  const { unique, debounce } = task.declared
  const parsed = task.read(args, kwargs, isAccepted, found) as never
  // Parsed arguments may be class instances or hold random defaults, so the default key uses them as they were sent.
  const allArguments = (): unknown => sortKeys(task.check(args, kwargs))

  const findMergeKey = (kind: MergeLimit['kind'], { key }: Partial<Pick<DeclaredLimit, 'key'>>): string => {
    if (heldKey?.startsWith(`${kind}:`) === true) return heldKey
    const value = key === undefined ? allArguments() : checkKey(key(parsed), kind, task.name)
    return hashKey(kind, [prefix, ['task', task.name], value])
  }

  let merge: MergeLimit | null = null
  if (unique)
    merge = {
      kind: 'unique',
      key: findMergeKey('unique', unique),
      periodMs: unique.for * 1_000,
      longestMs: Infinity,
    }
  if (debounce)
    merge = {
      kind: 'debounce',
      key: findMergeKey('debounce', debounce),
      periodMs: debounce.wait * 1_000,
      longestMs: (debounce.maxWait ?? Infinity) * 1_000,
      isCoalescing: debounce.coalesce === true,
    }
  const limits = findLimits(task)
  const leases: LeaseLimit[] = merge === null ? [] : [{ kind: merge.kind, key: `${merge.key}:run`, max: 1 }]
  const parts: LinePart[] = leases.map(({ key }) => ({ rule: mergeRule, key }))
  let orderKey: string | null = null
  const keys = limits.map((limit) => {
    const [key, value] = [findKey(limit, parsed, prefix, task.name), resolveValue(limit, parsed, task.name)]
    if (limit.kind === 'concurrency') leases.push({ kind: limit.kind, key, max: value })
    parts.push({ rule: typeof limit.value === 'function' ? formatValueRule(value) : limit.rule, key })
    if (limit.isOrdered) orderKey = key
    return key
  })
  return {
    merge,
    leases,
    line: formatLine(parts),
    keys,
    orderKey,
    kind: merge?.kind ?? limits[0]?.kind ?? 'rate',
  }
}

const hashKey = (kind: string, parts: readonly unknown[]): string =>
  `${kind}:${digest(encodeJson(parts, { nonFinite: 'write' })).slice(0, 32)}`

/** The keys of `concurrency` and `rate` repeat, and hashing is the dearest part of resolving them. */
const recentKeys = new WeakMap<
  DeclaredLimit,
  { readonly prefix: string; readonly keys: Map<unknown, string> }
>()

function findKey(limit: DeclaredLimit, args: never, prefix: string, task: string): string {
  const value = limit.key === undefined ? null : checkKey(limit.key(args), limit.kind, task)
  let recent = recentKeys.get(limit)
  if (recent?.prefix !== prefix) recentKeys.set(limit, (recent = { prefix, keys: new RecentMap(2_048) }))
  const known = recent.keys.get(value)
  if (known !== undefined) return known
  const key = hashKey(limit.kind, [prefix, limit.scope, value])
  if (value === null || (typeof value === 'string' && value.length <= 100)) recent.keys.set(value, key)
  return key
}

const scalarTypes: ReadonlySet<string> = new Set(['string', 'number', 'bigint'])

/** A number and its text are one key, so that tasks with different schemas can share a limit. */
function checkKey(key: unknown, option: string, task: string): unknown {
  const toText = (part: unknown, isInList: boolean): unknown => {
    if (scalarTypes.has(typeof part)) return String(part)
    if (isInList && (part === null || typeof part === 'boolean')) return part
    throw new TypeError(
      `${option}.key of ${task} must return a string, a number or a list of them, not ${describeType(part)}`,
    )
  }
  return Array.isArray(key) ? key.map((part) => toText(part, true)) : toText(key, false)
}

export function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys)
  if (typeof value !== 'object' || value === null) return value
  if (![Object.prototype, null].includes(Object.getPrototypeOf(value) as object | null)) return value
  const entries = Object.entries(value).toSorted(([left], [right]) => (left < right ? -1 : 1))
  return Object.fromEntries(entries.map(([name, each]) => [name, sortKeys(each)]))
}
