/** A program can use a task id again, so each call carries a stamp that tells it from the others. See ADR 0055. */
import { createHash, randomBytes } from 'node:crypto'
import type { TaskCall } from '../protocol/task-call.ts'

/** Holds `TIME SALT ID`. A dash stands for an absent field, and the last fields may be left out. */
export const callHeader = 'celeriac_call'

export interface CallStamp {
  /** When the call was made, in milliseconds by its caller's clock. It is null if the caller did not say. */
  readonly time: number | null
  /** The call takes effect at some later commit. A plus sign after the time says so. */
  readonly isDeferred: boolean
  /** Tells calls with one id apart. It is empty where Celeriac has made up the id. */
  readonly salt: string
  /** The stamp names its task id. One that names another id was passed on with that call's headers, and is ignored. */
  readonly isBound: boolean
}

/** Retries and redeliveries keep the identity. The task that `ctx.replace` puts in a call's place keeps the token. */
export interface CallIdentity {
  readonly token: string
  readonly time: number | null
}

const noStamp: CallStamp = { time: null, isDeferred: false, salt: '', isBound: false }
const stampPattern = /^(?:(\d{1,16}(?:\.\d+)?)(\+)?|-)(?: (?:-|([!-~]{1,64}))(?: (.+))?)?$/s

/** Gives the value of {@link callHeader}. */
export const writeIdentity = (time: number | null, salt = '', id?: string, isDeferred = false): string =>
  `${time?.toFixed(4) ?? '-'}${isDeferred ? '+' : ''} ${salt || '-'}${id === undefined ? '' : ` ${id}`}`

export function parseStamp(text: unknown, id: unknown): CallStamp {
  const fields = typeof text === 'string' ? stampPattern.exec(text) : null
  if (fields === null || (fields[4] ?? id) !== id) return noStamp
  return {
    time: fields[1] === undefined ? null : Number(fields[1]),
    isDeferred: fields[2] !== undefined,
    salt: fields[3] ?? '',
    isBound: fields[4] !== undefined,
  }
}

export const readStamp = ({ id, headers }: Pick<TaskCall, 'id' | 'headers'>): CallStamp =>
  parseStamp(headers[callHeader], id)

/** A worker stamps every call that arrives without a stamp, so the calls that it holds all have their own token. */
export function identifyCall(call: Pick<TaskCall, 'id' | 'headers'>): CallIdentity {
  const { salt, time } = readStamp(call)
  return { token: salt === '' ? call.id : `${call.id}/${salt}`, time }
}

/** The salt of a call whose id the program has chosen: `RANDOM@TIME`, and `!` if it replaces the earlier calls. */
export const createSalt = (at: number, isReplacing: boolean): string =>
  `${randomBytes(9).toString('base64url')}@${at.toFixed(4)}${isReplacing ? '!' : ''}`

/** The salt of a call that is known only by its content. */
export const deriveSalt = (head: string, body: Uint8Array | string): string =>
  createHash('sha256').update(head).update(body).digest('base64url').slice(0, 16)

/** When the program applied the call or its canvas. It is null for a derived or empty salt. */
export function readSaltTime(salt: string): number | null {
  const at = salt.includes('@') ? Number.parseFloat(salt.slice(salt.indexOf('@') + 1)) : Number.NaN
  return Number.isFinite(at) ? at : null
}

export const isReplacingSalt = (salt: string): boolean => salt.endsWith('!')

/** Begins the derived salt of a call that another worker has sent on, and whose own salt that worker may have dropped. */
export const doubtMark = '?'
