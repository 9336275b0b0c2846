import { hash } from 'node:crypto'
import { encodeJson, type TaskCall, type TaskObject, type TaskValue } from '@celeriac/celery'
import { tasksPerSecond } from '../worker/plain/rate-limit.ts'
import type { LimitKey, TaskLimitOptions } from './limit-options.ts'
import { formatLine, type LinePart } from './stores/line-text.ts'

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
  read(args: readonly TaskValue[], kwargs: TaskObject): unknown
}

/** A limit that lets one call run on behalf of others. */
export interface MergeLimit {
  readonly kind: 'unique' | 'debounce'
  readonly key: string
  /** `for` or `wait` */
  readonly periodMs: number
  /** The longest that a burst of debounced calls lasts. */
  readonly longestMs: number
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
  /** The key whose calls keep their order. */
  readonly orderKey: string | null
  /** The first of its limits, for metrics. */
  readonly kind: 'concurrency' | 'rate' | MergeLimit['kind']
}

/** A rule stands for a limit's value in a line, so that waiting calls follow a new value. */
const mergeRule = 'one'

const ruleNames = new WeakMap<LimitedDeclaration, { readonly concurrency: string; readonly rate: string }>()

function nameRules(task: LimitedDeclaration): { readonly concurrency: string; readonly rate: string } {
  const name = (kind: 'concurrency' | 'rate'): string =>
    digest(JSON.stringify([kind, scopeOf(task, task.declared[kind]?.name)])).slice(0, 8)
  const names = ruleNames.get(task) ?? { concurrency: name('concurrency'), rate: name('rate') }
  ruleNames.set(task, names)
  return names
}

/** The values of a task's rules. */
export function describeRules(task: LimitedDeclaration): Readonly<Record<string, number>> {
  const { concurrency, rate } = task.declared
  const names = nameRules(task)
  return {
    [mergeRule]: 1,
    ...(concurrency && { [names.concurrency]: concurrency.max }),
    ...(rate && { [names.rate]: intervalMsOf(rate.limit) }),
  }
}

const digest = (text: string): string => hash('sha256', text, 'base64url')

const scopeOf = (task: LimitedDeclaration, name: string | undefined): readonly string[] =>
  name === undefined ? ['task', task.name] : ['shared', name]

export const hasLimits = ({ unique, debounce, concurrency, rate }: TaskLimitOptions): boolean =>
  Boolean(unique ?? debounce ?? concurrency ?? rate)

export const intervalMsOf = (limit: string | number): number => 1_000 / (tasksPerSecond(limit) ?? 0)

/**
 * Keys are hashed, because arguments can be secret or long. A call keeps its `heldKey` when it is retried with other arguments.
 * @throws what the schema or a key function throws
 */
export function resolveLimits(
  task: LimitedDeclaration,
  { args, kwargs }: Pick<TaskCall, 'args' | 'kwargs'>,
  prefix: string,
  heldKey?: string,
): CallLimits {
  const { unique, debounce, concurrency, rate } = task.declared
  const parsed = task.read(args, kwargs) as never
  const hashKey = (
    kind: string,
    { key, name }: { readonly key?: (args: never) => LimitKey; readonly name?: string },
    fallback: () => unknown = () => null,
  ): string => {
    const value = key === undefined ? fallback() : checkKey(key(parsed), kind, task.name)
    const text = encodeJson([prefix, scopeOf(task, name), value], { nonFinite: 'write' })
    return `${kind}:${digest(text).slice(0, 32)}`
  }
  // Parsed arguments may be class instances or hold random defaults, so the default key uses them as they were sent.
  const allArguments = (): unknown => sortKeys(task.check(args, kwargs))

  const findMergeKey = (kind: MergeLimit['kind'], option: Parameters<typeof hashKey>[1]): string =>
    heldKey?.startsWith(`${kind}:`) === true ? heldKey : hashKey(kind, option, allArguments)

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
    }
  const rules = nameRules(task)
  const leases: LeaseLimit[] = merge === null ? [] : [{ kind: merge.kind, key: `${merge.key}:run`, max: 1 }]
  const parts: LinePart[] = leases.map(({ key }) => ({ rule: mergeRule, key }))
  let orderKey: string | null = null
  if (concurrency) {
    const key = hashKey('concurrency', concurrency)
    leases.push({ kind: 'concurrency', key, max: concurrency.max })
    parts.push({ rule: rules.concurrency, key })
    if (concurrency.ordered === true) orderKey = key
  }
  if (rate) parts.push({ rule: rules.rate, key: hashKey('rate', rate) })
  return {
    merge,
    leases,
    line: formatLine(parts),
    orderKey,
    kind: merge?.kind ?? (concurrency ? 'concurrency' : 'rate'),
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
