/** Gives the limits in a Python task's option `celeriac` to the limiter of TypeScript tasks. */
import { hash } from 'node:crypto'
import {
  decodeJson,
  defined,
  encodeJson,
  isTaggedValue,
  type TaskCall,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { isAppError } from '@celeriac/core'
import {
  isUnread,
  sortKeys,
  type AppLimits,
  type FoundKeys,
  type KnownKeys,
  type LimitedDeclaration,
} from '@celeriac/queue/worker'
import type { Manifest, ManifestKey, ManifestTask } from './manifest.ts'

/** What a key of a Python task is made from. */
interface KeyInput {
  readonly args: readonly TaskValue[]
  readonly kwargs: TaskObject
  readonly found: FoundKeys | undefined
}

/** Node.js decodes these to show, tag and key a call. Python decides what is accepted. */
export const readableFormats = ['application/json', 'application/x-msgpack', 'application/x-yaml']

const storeAdvice =
  'a store that all workers share; set celeriac_limit_store to a redis:// or postgres:// URL'

const pythonNames = { maxWait: 'max_wait', 'acksLate: false': 'acks_late=False', rateLimit: 'rate_limit' }

const isMergePath = (path: string): boolean => path === 'unique' || path === 'debounce'

const knownKeys = new WeakMap<ManifestTask, ReadonlyMap<string, ManifestKey>>()

/** Lists a task's keys by their paths in its option. An empty key of `unique` or `debounce` stands for all arguments. */
function listKeys(task: ManifestTask): ReadonlyMap<string, ManifestKey> {
  const known = knownKeys.get(task)
  if (known !== undefined) return known
  const keys = new Map<string, ManifestKey>()
  for (const kind of ['unique', 'debounce'] as const)
    if (task.celeriac[kind]) keys.set(kind, task.celeriac[kind].key)
  for (const kind of ['concurrency', 'rate'] as const)
    for (const [index, { key }] of task.celeriac[kind].entries())
      if (!Array.isArray(key) || key.length > 0) keys.set(`${kind}.${index}`, key)
  knownKeys.set(task, keys)
  return keys
}

export const hasKeyFunction = (task: ManifestTask): boolean =>
  [...listKeys(task).values()].some((key) => !Array.isArray(key))

export const isOrdered = ({ celeriac }: ManifestTask): boolean =>
  celeriac.concurrency.some(({ ordered }) => ordered === true)

/** Lists the keys of a call that Python must find. */
export function listMissingKeys(task: ManifestTask, call: TaskCall, known: KnownKeys): string[] {
  const paths: string[] = []
  for (const [path, key] of listKeys(task)) {
    const isKnown = known.found?.[path] !== undefined || (known.heldKey?.startsWith(`${path}:`) ?? false)
    if (!isKnown && (!Array.isArray(key) || isUnread(call))) paths.push(path)
  }
  return paths
}

/** Turns the JSON lists that Python has found into keys, by the rules for a body that Node.js reads itself. */
export function readFoundKeys(task: ManifestTask, texts: Readonly<Record<string, string>>): FoundKeys {
  const read = ([path, text]: [string, string]): [string, string | string[]] => {
    const [key, values] = [listKeys(task).get(path), decodeJson(text) as TaskValue[]]
    const [args, kwargs] = values as [TaskValue[], TaskObject]
    return [path, coversAll(path, key) ? hashArguments(task, args, kwargs) : toKey(values)]
  }
  return Object.fromEntries(Object.entries(texts).map(read))
}

const coversAll = (path: string, key: ManifestKey | undefined): boolean =>
  isMergePath(path) && Array.isArray(key) && key.length === 0

/** Adds the limits of all tasks, and gives the problems. */
export function addLimits({ tasks }: Manifest, limits: AppLimits): string[] {
  const limited = tasks.filter(
    ({ celeriac: { concurrency, rate, unique, debounce } }) =>
      concurrency.length + rate.length > 0 || Boolean(unique ?? debounce),
  )
  if (limited.length > 0 && !limits.hasStore)
    return [
      `the limits of ${limited
        .map(({ name }) => name)
        .toSorted()
        .join(', ')} need ${storeAdvice}`,
    ]
  return limited.flatMap((task) => {
    const { name, defaults } = task
    const problems = [...listKeys(task).values()]
      .flatMap((key) => (Array.isArray(key) ? key : key.function))
      .filter((key) => !Object.hasOwn(defaults, key))
      .map((key) => `the key ${key} is not a parameter of the task ${name}`)
    const declaration = declareLimits(task)
    try {
      limits.check(declaration)
      limits.add(declaration)
    } catch (error) {
      if (!isAppError(error) || error.details?.['problems'] === undefined) throw error
      for (const { path, message } of error.details['problems'] as { path: string; message: string }[])
        problems.push(`tasks.${name}.celeriac.${inPythonTerms(`${path}: ${message}`)}`)
    }
    return problems
  })
}

const inPythonTerms = (text: string): string =>
  Object.entries(pythonNames).reduce((changed, [name, own]) => changed.replace(name, own), text)

function declareLimits(task: ManifestTask): LimitedDeclaration {
  const { concurrency, rate, unique, debounce } = task.celeriac
  const withKey = <Limit extends { readonly key: ManifestKey }>({ key, ...limit }: Limit, path: string) => {
    const findKey = ({ args, kwargs, found }: KeyInput): string | readonly string[] | undefined => {
      if (found?.[path] !== undefined || !Array.isArray(key)) return found?.[path]
      if (coversAll(path, key)) return hashArguments(task, args, kwargs)
      const named = nameArguments(task, args, kwargs)
      return toKey(key.map((each) => named[each] ?? null))
    }
    return { ...limit, ...(listKeys(task).has(path) && { key: findKey }) }
  }
  const declared = {
    concurrency: concurrency.map((limit, index) => withKey(limit, `concurrency.${index}`)),
    rate: rate.map((limit, index) => withKey(limit, `rate.${index}`)),
    unique: unique && withKey(unique, 'unique'),
    debounce: debounce && { ...withKey(debounce, 'debounce'), ...defined({ maxWait: debounce.max_wait }) },
    acksLate: task.options.acksLate,
    rateLimit: task.options.rateLimit,
  }
  const read: LimitedDeclaration['read'] = (args, kwargs, _isAccepted, found) => ({ args, kwargs, found })
  return {
    name: task.name,
    declared: declared as unknown as LimitedDeclaration['declared'],
    check: read,
    read,
  }
}

/** A call that does not fit the parameters still gets a key, so that Python can raise its own TypeError. */
function nameArguments(
  { parameters, defaults }: ManifestTask,
  args: readonly TaskValue[],
  kwargs: TaskObject,
): Readonly<Record<string, TaskValue | undefined>> {
  const positional = args.slice(0, parameters.length).map((arg, at) => [parameters[at], arg])
  return { ...defaults, ...kwargs, ...Object.fromEntries(positional) } as Record<string, TaskValue>
}

function hashArguments(task: ManifestTask, args: readonly TaskValue[], kwargs: TaskObject): string {
  const all = sortKeys([nameArguments(task, args, kwargs), args.slice(task.parameters.length)]) as TaskValue
  return hash('sha256', encodeJson(all, { nonFinite: 'write' }), 'base64url')
}

/** A number, UUID or decimal and its text are one key, which a TypeScript task can share. Any other value is a key too. */
function toKey(values: readonly TaskValue[]): string | string[] {
  const texts = values.map((value) =>
    typeof value !== 'object' || isTaggedValue(value)
      ? String(value)
      : encodeJson(sortKeys(value) as TaskValue, { nonFinite: 'write' }),
  )
  return texts.length === 1 ? texts.join() : texts
}
