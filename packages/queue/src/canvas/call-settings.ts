/**
 * What a program may say about a call: one table of names, with what each takes. Options that come over the wire are not
 * looked at: a client of another version may know more of them.
 */
import { isTaskObject, type SignatureDict, type SignatureOptions, type TaskValue } from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import { nearestName } from '@celeriac/dag/names'

interface Kind {
  readonly expected: string
  readonly fits: (value: unknown) => boolean
  /** The value as it is kept. @default as it is */
  readonly kept?: (value: TaskValue) => TaskValue
}

/** A call's options as programs give them: under Celery's names, or as `CallOptions` has them. */
export type CallSettings = SignatureOptions & {
  readonly taskId?: string | null
  readonly routingKey?: string | null
  readonly timeLimit?: number | null
  readonly softTimeLimit?: number | null
  readonly ignoreResult?: boolean | null
  readonly appId?: string | null
  readonly messageId?: string | null
}

const text: Kind = { expected: 'a text', fits: (value) => typeof value === 'string' }
const number: Kind = { expected: 'a number of seconds', fits: (value) => Number.isFinite(value) }
const limit: Kind = {
  expected: 'a number of seconds above 0',
  fits: (value) => Number.isFinite(value) && Number(value) > 0,
}
const count: Kind = {
  expected: 'a whole number',
  fits: (value) => Number.isSafeInteger(value) && Number(value) >= 0,
}
const flag: Kind = { expected: 'true or false', fits: (value) => typeof value === 'boolean' }
const object: Kind = { expected: 'an object', fits: isTaskObject }
const any: Kind = { expected: 'a value', fits: () => true }

const isMoment = (value: unknown): boolean =>
  value instanceof Date
    ? !Number.isNaN(value.getTime())
    : typeof value === 'string' && !Number.isNaN(Date.parse(value))
const moment: Kind = { expected: 'a Date, or an ISO 8601 string', fits: isMoment }
const expiry: Kind = {
  expected: 'a number of seconds, a Date, or an ISO 8601 string',
  fits: (value) => number.fits(value) || isMoment(value),
}
const priority: Kind = {
  expected: 'a whole number from 0 to 255',
  fits: (value) => count.fits(value) && Number(value) <= 255,
}
const names: Kind = {
  expected: 'a list of names',
  fits: (value) => Array.isArray(value) && value.every((name) => typeof name === 'string'),
}
const signatures: Kind = {
  expected: 'a signature, or a list of them',
  fits: (value) =>
    [value].flat().every((each) => typeof each === 'object' && each !== null && 'task' in each),
  // A Signature stands for its dict.
  kept: (value) =>
    [value].flat().map((each) => {
      const { toJSON } = each as { readonly toJSON?: () => SignatureDict }
      return typeof toJSON === 'function' ? toJSON.call(each) : each
    }),
}

/** By Celery's names. */
const kinds: Readonly<Record<string, Kind>> = {
  task_id: text,
  queue: text,
  exchange: text,
  routing_key: text,
  priority,
  countdown: number,
  eta: moment,
  expires: expiry,
  time_limit: limit,
  soft_time_limit: limit,
  serializer: text,
  compression: text,
  ignore_result: flag,
  shadow: text,
  headers: object,
  app_id: text,
  message_id: text,
  type: text,
  link: signatures,
  link_error: signatures,
  stamped_headers: names,
  // What the canvas itself sets; a program that carries a call on may too.
  reply_to: text,
  root_id: text,
  parent_id: text,
  group_id: text,
  group_index: count,
  chord: any,
  chain: any,
  retries: count,
  replaced_task_nesting: count,
  origin: text,
  argsrepr: text,
  kwargsrepr: text,
}

/** `time_limit` is `timeLimit` in programs. */
const camelCase = (name: string): string =>
  name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())

const wireNames: ReadonlyMap<string, string> = new Map(
  Object.keys(kinds).flatMap((name) => [
    [name, name],
    [camelCase(name), name],
  ]),
)

/**
 * The options under Celery's names; either spelling is taken. Nothing is ignored in silence: what is neither an option nor
 * a stamp that `stamped_headers` names, and a value that is none for its option, is refused. What is undefined is not there.
 *
 * @param stamped names of stamps that the call has already
 * @throws AppError CONFIG_INVALID; its details list every problem
 */
export function callSettings(given: object, stamped: readonly string[] = []): SignatureOptions {
  const options: Record<string, TaskValue> = {}
  const problems: { option: string; message: string }[] = []
  const listed: unknown = (given as SignatureOptions).stamped_headers
  const stamps = new Set<unknown>([...stamped, ...(Array.isArray(listed) ? (listed as unknown[]) : [])])
  for (const [name, value] of Object.entries(given) as (readonly [string, TaskValue | undefined])[]) {
    if (value === undefined) continue
    const wireName = stamps.has(name) ? name : wireNames.get(name)
    const kind = stamps.has(name) ? any : kinds[wireName ?? '']
    if (wireName === undefined || kind === undefined)
      problems.push({ option: name, message: `there is no such option${guess(name)}` })
    else if (value !== null && !kind.fits(value))
      problems.push({ option: name, message: `${kind.expected} is expected` })
    else options[wireName] = value === null || kind.kept === undefined ? value : kind.kept(value)
  }
  if (problems.length === 0) return options
  throw new AppError(
    'CONFIG_INVALID',
    `the call options are invalid: ${problems.map(({ option, message }) => `${option}: ${message}`).join('; ')}`,
    { details: { problems } },
  )
}

function guess(name: string): string {
  const known = nearestName(name, wireNames.keys())
  return known === undefined ? '' : `; did you mean ${known}?`
}
