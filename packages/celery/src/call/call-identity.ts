import { hash } from 'node:crypto'
import { inspect } from 'node:util'
import type { TaskCall } from '../protocol/task-call.ts'

/** Holds `TIME` or `TIME TOKEN`. The token is left out where it is the task id. */
export const callHeader = 'celeriac_call'

/** A program can use a task id again, so the id does not tell calls apart. Retries and redeliveries keep the identity. */
export interface CallIdentity {
  readonly token: string
  /** When the call was made, in milliseconds by its caller's clock. It is null if the caller did not say. */
  readonly time: number | null
}

/** Gives the value of {@link callHeader}. */
export const writeIdentity = (time: number, token?: string): string =>
  token === undefined ? time.toFixed(3) : `${time.toFixed(3)} ${token}`

/** A call without the header, such as one from Python, is known by its id, name and arguments. */
export function identifyCall(call: Pick<TaskCall, 'id' | 'task' | 'args' | 'kwargs' | 'headers'>): CallIdentity {
  const text = call.headers[callHeader]
  const [time = '', token = call.id] = typeof text === 'string' ? text.split(' ') : []
  if (Number.isFinite(Number.parseFloat(time))) return { token, time: Number.parseFloat(time) }
  const whole = { depth: null, maxArrayLength: null, maxStringLength: null }
  const body = inspect([call.id, call.task, call.args, call.kwargs], whole)
  return { token: hash('sha256', body, 'base64url').slice(0, 22), time: null }
}
