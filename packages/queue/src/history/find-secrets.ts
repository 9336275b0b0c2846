/** Searches a call for the values that must stay out of the history. */
import { hasNone, isStepAnswer, isTaggedValue, taskFailedName, type TaskCall } from '@celeriac/celery'
import { isSecretName } from '@celeriac/core'
import { isUnread } from '../worker/plain/settling/settler.ts'
import type { HistoryPolicies, HistoryPolicy } from './history-options.ts'

export interface Secrets {
  /** The values under redacted and secret-looking keys, longest first. They are masked wherever they are repeated. */
  readonly values: readonly string[]
  /** No argument, result or error message may be shown. */
  readonly hidesAll: boolean
  /** The search was cut short, so a result or an error message may repeat a redacted value that it did not find. */
  readonly hidesOutput: boolean
  /** Why the message may not be stored. */
  readonly withheld: 'redacted' | 'too_large' | null
}

const mostValues = 100
/** Masking a shorter value everywhere would garble the text and hide nothing. */
export const shortestValue = 3
const deepest = 100

export const isContainer = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' &&
  value !== null &&
  !(value instanceof Date) &&
  !ArrayBuffer.isView(value) &&
  !isTaggedValue(value)

export const isMaskedKey = (key: string, { redact }: HistoryPolicy): boolean =>
  isSecretName(key) || redact.has(key.toLowerCase())

/** Visits at most `budget` values, which bounds the time that a large call takes. */
export function findSecrets(call: SearchedCall, policies: HistoryPolicies, budget: number): Secrets {
  const policy = policies.of(call.task)
  if (
    policy.isSensitive ||
    isUnread(call) ||
    hidesValues(call.argsrepr, call.args) ||
    (hidesValues(call.kwargsrepr, call.kwargs) && !hasEngineRepr(call))
  )
    return { values: [], hidesAll: true, hidesOutput: true, withheld: 'redacted' }
  const search = new Search(policies, policy, budget)
  for (const [index, value] of call.args.entries()) {
    if (search.isExhausted) break
    search.visitEntry(policy.parameterNames[index] ?? '', value, 0, false)
  }
  search.visit(call.kwargs, 0, false)
  // `celery.map` and its like carry the arguments of a task beside its signature.
  const hidesAll = search.hasPrivateTask
  search.visit([call.chain, call.callbacks, call.errbacks, call.chord, call.headers, call.stamps], 0, false)
  const isIncomplete = search.isExhausted || search.values.size > mostValues
  const isRedacted = hidesAll || search.hasRedacted
  return {
    values: [...search.values].toSorted((a, b) => b.length - a.length),
    hidesAll,
    hidesOutput: hidesAll || (isIncomplete && policy.redact.size > 0),
    withheld: isRedacted ? 'redacted' : search.isExhausted ? 'too_large' : null,
  }
}

export type SearchedCall = Pick<
  TaskCall,
  'task' | 'args' | 'kwargs' | 'argsrepr' | 'kwargsrepr' | 'headers' | 'stamps'
> &
  Pick<TaskCall, 'chain' | 'callbacks' | 'errbacks' | 'chord'>

/** The engine writes `{'name': …}` for every operator of a DAG, whether or not its values are private. */
const hasEngineRepr = (call: SearchedCall): boolean =>
  call.kwargsrepr?.includes("': …") === true && isOperatorCall(call)

export const isOperatorCall = ({ errbacks }: Pick<TaskCall, 'errbacks'>): boolean =>
  [errbacks].flat().some((errback) => isContainer(errback) && errback['task'] === taskFailedName)

const isBearerToken = (value: unknown): boolean =>
  typeof value === 'string' && /^Bearer [\w.~+/=-]{8,}$/.test(value)

class Search {
  readonly values = new Set<string>()
  hasRedacted = false
  hasPrivateTask = false
  isExhausted = false
  readonly #policies: HistoryPolicies
  readonly #policy: HistoryPolicy
  #budget: number

  constructor(policies: HistoryPolicies, policy: HistoryPolicy, budget: number) {
    this.#policies = policies
    this.#policy = policy
    this.#budget = budget
  }

  visitEntry(key: string, value: unknown, depth: number, isSecret: boolean): void {
    if (value !== null && this.#policy.redact.has(key.toLowerCase())) this.hasRedacted = true
    this.visit(value, depth, isSecret || isMaskedKey(key, this.#policy))
  }

  visit(value: unknown, depth: number, isSecret: boolean): void {
    if (--this.#budget < 0 || depth > deepest) this.isExhausted = true
    if (this.isExhausted) return
    if (!isContainer(value)) return isSecret || isBearerToken(value) ? this.#collect(value) : undefined
    if (Array.isArray(value)) {
      for (let index = 0; index < value.length && this.#budget >= 0; index++)
        this.visit(value[index], depth + 1, isSecret)
      return
    }
    this.#checkSignature(value)
    for (const key of Object.keys(value)) {
      if (this.#budget < 0) return
      this.visitEntry(key, value[key], depth + 1, isSecret)
    }
  }

  #collect(value: unknown): void {
    const isText = ['string', 'number', 'bigint'].includes(typeof value) || isTaggedValue(value)
    const text = isText ? String(value) : ''
    if (text.length >= shortestValue && this.values.size <= mostValues) this.values.add(text)
  }

  /** A signature may still get further arguments in front, so its positions say nothing. All its values count as private. */
  #checkSignature({ task, args, kwargs, options }: Readonly<Record<string, unknown>>): void {
    // The answer to a durable call is sensitive because of the outcome that it will get. Its signature holds none.
    if (typeof task !== 'string' || !Array.isArray(args) || isStepAnswer(task)) return
    const { isRecorded, isSensitive, redact, parameterNames } = this.#policies.of(task)
    const isPrivate =
      isSensitive ||
      (!isRecorded && this.#policies.undeclared.isRecorded) ||
      redact.size > this.#policies.undeclared.redact.size ||
      parameterNames.some((name) => redact.has(name.toLowerCase())) ||
      (isContainer(options) && typeof (options['argsrepr'] ?? options['kwargsrepr']) === 'string')
    if (!isPrivate) return
    this.hasPrivateTask = true
    if (args.length > 0 || (isContainer(kwargs) && !hasNone(kwargs))) this.hasRedacted = true
  }
}

/** Celery cuts its own text at 1,024 characters and three levels, so only the values well before that must be in it. */
const comparedCharacters = 500
const comparedDepth = 3

/**
 * Tells whether a caller has replaced `argsrepr` or `kwargsrepr` to hide values. Python's text cannot be reproduced exactly
 * (floats, tuples, objects), so this looks for a string or an integer that the text leaves out.
 */
function hidesValues(repr: string | null | undefined, values: unknown): boolean {
  if (repr === null || repr === undefined) return false
  if (repr === '(...)' || repr === '{...}') return true
  let room = comparedCharacters
  const isLeftOut = (value: unknown, depth: number): boolean => {
    if (room <= 0) return false
    if (isContainer(value)) {
      room -= 2
      if (depth >= comparedDepth) return false
      if (Array.isArray(value)) return value.slice(0, room).some((item) => isLeftOut(item, depth + 1))
      return Object.keys(value).some((key) => {
        room -= key.length + 4
        return isLeftOut(value[key], depth + 1)
      })
    }
    const text = typeof value === 'string' || Number.isSafeInteger(value) ? String(value) : null
    room -= value instanceof Uint8Array ? 2 * value.length : (text?.length ?? 40) + 4
    const word = /\w{1,16}/.exec(text?.slice(0, 32) ?? '')?.[0]
    return word !== undefined && !repr.includes(word)
  }
  return isLeftOut(values, 0)
}
