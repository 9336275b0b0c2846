/** Gives the limits in a Python task's option `celeriac` to the limiter of TypeScript tasks. */
import { encodeJson, isTaggedValue, type TaskObject, type TaskValue } from '@celeriac/celery'
import { isAppError } from '@celeriac/core'
import { isUnread, type AppLimits, type LimitedDeclaration } from '@celeriac/queue/worker'
import type { Manifest, ManifestTask } from './manifest.ts'

type Arguments = Readonly<Record<string, TaskValue | undefined>>

/** Node.js decodes these to show, tag and key a call. Python decides what is accepted. */
export const readableFormats = ['application/json', 'application/x-msgpack', 'application/x-yaml']

const storeAdvice =
  'a store that all workers share; set celeriac_limit_store to a redis:// or postgres:// URL'

const listKeys = ({ celeriac: { concurrency, rate } }: ManifestTask): string[] =>
  [...concurrency, ...rate].flatMap(({ key }) => key)

/** Adds the limits of all tasks, and gives the problems. */
export function addLimits({ tasks }: Manifest, limits: AppLimits): string[] {
  const limited = tasks.filter(({ celeriac }) => celeriac.concurrency.length + celeriac.rate.length > 0)
  if (limited.length > 0 && !limits.hasStore)
    return [
      `the limits of ${limited
        .map(({ name }) => name)
        .toSorted()
        .join(', ')} need ${storeAdvice}`,
    ]
  return limited.flatMap((task) => {
    const { name, defaults, serializer } = task
    const keys = listKeys(task)
    const problems = keys
      .filter((key) => !Object.hasOwn(defaults, key))
      .map((key) => `the key ${key} is not a parameter of the task ${name}`)
    if (keys.length > 0 && !['json', 'msgpack', 'yaml'].includes(serializer))
      problems.push(
        `the task ${name} has the serializer ${serializer}, but a key needs json, msgpack or yaml`,
      )
    const declaration = declareLimits(task)
    try {
      limits.check(declaration)
      limits.add(declaration)
    } catch (error) {
      if (!isAppError(error) || error.details?.['problems'] === undefined) throw error
      for (const { path, message } of error.details['problems'] as { path: string; message: string }[])
        problems.push(`tasks.${name}.celeriac.${path}: ${message}`)
    }
    return problems
  })
}

function declareLimits(task: ManifestTask): LimitedDeclaration {
  const { name, parameters, defaults, celeriac } = task
  const keys = listKeys(task)
  // A call that does not fit the parameters still gets a key, so that Python can raise its own TypeError.
  const read = (args: readonly TaskValue[], kwargs: TaskObject): Arguments => {
    if (keys.length > 0 && isUnread({ kwargs }))
      throw new TypeError(
        `the worker cannot read the key ${keys.join(', ')} of ${name}; send the call as JSON`,
      )
    const positional = Object.fromEntries(
      args.slice(0, parameters.length).map((arg, at) => [parameters[at], arg]),
    )
    return { ...defaults, ...kwargs, ...positional } as Arguments
  }
  const withKey = <Limit extends { readonly key: string[] }>({ key, ...limit }: Limit) => ({
    ...limit,
    ...(key.length > 0 && { key: (args: Arguments) => toKey(key.map((each) => args[each] ?? null)) }),
  })
  const declared = { concurrency: celeriac.concurrency.map(withKey), rate: celeriac.rate.map(withKey) }
  return { name, declared: declared as unknown as LimitedDeclaration['declared'], check: read, read }
}

/** A number, UUID or decimal and its text are one key, which a TypeScript task can share. Any other value is a key too. */
function toKey(values: readonly TaskValue[]): string | string[] {
  const texts = values.map((value) =>
    typeof value !== 'object' || isTaggedValue(value)
      ? String(value)
      : encodeJson(value, { nonFinite: 'write' }),
  )
  return texts.length === 1 ? texts.join() : texts
}
