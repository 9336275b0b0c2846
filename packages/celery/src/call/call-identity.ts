/**
 * A program can use a task id again, so each call carries an identity that tells it from the others. Only this file knows
 * its wire form. See ADR 0055.
 */
import { createHash, randomBytes } from 'node:crypto'
import type { TaskCall } from '../protocol/task-call.ts'

/** Holds `TIME[+] INSTANCE ID`. A dash stands for an absent field, and the last fields may be left out. */
export const callHeader = 'celeriac_call'

/** One use of a task id. All tasks of a canvas share an instance. */
export interface CallInstance {
  /** The wire form, `[?]NAME[@TIME[!]]`. Two calls with one id are the same call if their texts are equal. */
  readonly text: string
  /** When the program applied the call or its canvas. It is null if the instance was derived from the call's content. */
  readonly appliedAt: number | null
  /** The call takes the place of the earlier calls with its id. */
  readonly isReplacing: boolean
  /** Another worker has sent the call on, and may have dropped its real instance. */
  readonly isUncertain: boolean
}

/** Retries and redeliveries keep the identity. The task that `ctx.replace` puts in a call's place keeps the instance. */
export interface CallIdentity {
  /** When the call was made, in milliseconds by its caller's clock. It is null if the caller did not say. */
  readonly time: number | null
  /** The call takes effect at some later commit. */
  readonly isDeferred: boolean
  readonly instance: CallInstance
  /** The task id, once the call is published. A signature and a stored result leave it out. */
  readonly id: string | null
}

type Identified = Pick<TaskCall, 'id' | 'headers'>

/** The instance of an id that Celeriac has made up, and that is therefore used only once. */
export const onlyInstance: CallInstance = {
  text: '',
  appliedAt: null,
  isReplacing: false,
  isUncertain: false,
}

const noIdentity: CallIdentity = { time: null, isDeferred: false, instance: onlyInstance, id: null }
const identityPattern = /^(?:(\d{1,16}(?:\.\d+)?)(\+)?|-)(?: (?:-|([!-~]{1,64}))(?: (.+))?)?$/s

function parseInstance(text: string): CallInstance {
  const at = text.includes('@') ? Number.parseFloat(text.slice(text.indexOf('@') + 1)) : Number.NaN
  const appliedAt = Number.isFinite(at) ? at : null
  return { text, appliedAt, isReplacing: text.endsWith('!'), isUncertain: text.startsWith('?') }
}

/** An identity that names another id was passed on with that call's headers, and is ignored. */
export function parseIdentity(text: unknown, id: unknown): CallIdentity {
  const fields = typeof text === 'string' ? identityPattern.exec(text) : null
  if (fields === null || (fields[4] ?? id) !== id) return noIdentity
  return {
    time: fields[1] === undefined ? null : Number(fields[1]),
    isDeferred: fields[2] !== undefined,
    instance: fields[3] === undefined ? onlyInstance : parseInstance(fields[3]),
    id: fields[4] ?? null,
  }
}

export const readIdentity = ({ id, headers }: Identified): CallIdentity =>
  parseIdentity(headers[callHeader], id)

/** Gives the value of {@link callHeader}. */
export const writeIdentity = ({ time, isDeferred, instance, id }: Partial<CallIdentity>): string =>
  `${time?.toFixed(4) ?? '-'}${isDeferred ? '+' : ''} ${instance?.text || '-'}${id == null ? '' : ` ${id}`}`

/** Tells whether the identity names the call's id. The fast path takes a UUID, which no other field can be taken for. */
export function hasFullIdentity(call: Identified): boolean {
  const text = call.headers[callHeader]
  if (call.id.length === 36 && typeof text === 'string' && text.endsWith(call.id) && text.at(-37) === ' ')
    return true
  return readIdentity(call).id !== null
}

/** Gives a text that only this call has. A worker completes the identity of every call that it receives. */
export function callKeyOf(call: Identified): string {
  const { text } = readIdentity(call).instance
  return text === '' ? call.id : `${call.id}/${text}`
}

type InstanceTraits = Partial<Omit<CallInstance, 'text'>>

const nameInstance = (name: string, { appliedAt, isReplacing, isUncertain }: InstanceTraits): CallInstance =>
  parseInstance(
    `${isUncertain ? '?' : ''}${name}${appliedAt == null ? '' : `@${appliedAt.toFixed(4)}${isReplacing ? '!' : ''}`}`,
  )

/** Makes the instance of a call whose id the program has chosen. */
export const createInstance = (appliedAt: number, isReplacing: boolean): CallInstance =>
  nameInstance(randomBytes(9).toString('base64url'), { appliedAt, isReplacing })

/** Makes the instance of a call that is known only by its content. */
export const deriveInstance = (
  head: string,
  body: Uint8Array | string,
  traits: InstanceTraits = {},
): CallInstance =>
  nameInstance(createHash('sha256').update(head).update(body).digest('base64url').slice(0, 16), traits)
