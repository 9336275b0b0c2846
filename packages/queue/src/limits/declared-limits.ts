import { hash } from 'node:crypto'
import { tasksPerSecond } from '../worker/plain/waiting/rate-limit.ts'
import { isRate, type LimitKey, type TaskLimitOptions } from './limit-options.ts'

/** One entry of a task's `concurrency` or `rate`. */
export interface DeclaredLimit {
  readonly kind: 'concurrency' | 'rate'
  readonly name: string | undefined
  readonly key: ((args: never) => LimitKey) | undefined
  /** `max` or `limit`, as it was declared. */
  readonly value: string | number | ((args: never) => unknown)
  readonly isOrdered: boolean
  /** Limits with equal scopes share their keys. */
  readonly scope: readonly (string | number)[]
  /** Stands for a constant value in a line, so that waiting calls follow a new value. */
  readonly rule: string
}

export const digest = (text: string): string => hash('sha256', text, 'base64url')

export const valuePaths = { concurrency: 'concurrency.max', rate: 'rate.limit' } as const

/** Lists a task's `concurrency` and then its `rate`. Limits without a name are told apart by their positions. */
export function listLimits(task: string, options: TaskLimitOptions): readonly DeclaredLimit[] {
  return (['concurrency', 'rate'] as const).flatMap((kind) => {
    const entries = [options[kind] ?? []].flat()
    return entries.map((entry, index) => {
      const { name, key } = entry
      const position = entries.slice(0, index).filter((each) => each.name === undefined).length
      const scope =
        name === undefined ? ['task', task, ...(position > 0 ? [position] : [])] : ['shared', name]
      const rule = digest(JSON.stringify([kind, scope])).slice(0, 8)
      const value = 'max' in entry ? entry.max : entry.limit
      return { kind, name, key, value, isOrdered: 'max' in entry && entry.ordered === true, scope, rule }
    })
  })
}

/** Gives the `max` or the interval in milliseconds, or null if that depends on the call. */
export const readConstant = ({ kind, value }: DeclaredLimit): number | null =>
  typeof value === 'function' ? null : toNumber(kind, value)

/** Gives the `max` or the interval of one call. @throws TypeError, or what the limit's function throws */
export function resolveValue({ kind, value }: DeclaredLimit, args: never, task: string): number {
  if (typeof value !== 'function') return toNumber(kind, value)
  const found = value(args)
  if ((typeof found === 'number' || typeof found === 'string') && (kind === 'rate' ? isRate : isMax)(found))
    return toNumber(kind, found)
  const expected = kind === 'rate' ? 'a rate above zero, such as 10/s' : 'a whole number above zero'
  // The value is left out, because it may come from a secret argument.
  const type =
    typeof found === 'number' || (kind === 'rate' && typeof found === 'string')
      ? ''
      : `, not ${describeType(found)}`
  throw new TypeError(`${valuePaths[kind]} of ${task} must return ${expected}${type}`)
}

export const describeType = (value: unknown): string =>
  value === null ? 'null' : value instanceof Promise ? 'a promise' : typeof value

const isMax = (max: string | number): boolean =>
  Number.isInteger(max) && Number(max) > 0 && Number(max) < 2 ** 31

const toNumber = (kind: DeclaredLimit['kind'], value: string | number): number =>
  kind === 'rate' ? 1_000 / (tasksPerSecond(value) ?? 0) : Number(value)

/** Says why another task's declaration of the same shared limit contradicts this one. Two functions cannot be compared. */
export function findConflict(
  own: DeclaredLimit,
  other: DeclaredLimit,
  otherTask: string,
): { readonly path: string; readonly message: string } | null {
  if (own.name === undefined || own.rule !== other.rule) return null
  const [left, right] = [readConstant(own), readConstant(other)]
  if (left === null || right === null ? left !== right : Math.abs(left / right - 1) > 1e-9) {
    const declared = typeof other.value === 'function' ? 'a function' : other.value
    return { path: valuePaths[own.kind], message: `${otherTask} shares this limit and declares ${declared}` }
  }
  const message = `${otherTask} shares this limit, so both or neither must be ordered`
  return own.isOrdered === other.isOrdered ? null : { path: 'concurrency.ordered', message }
}
