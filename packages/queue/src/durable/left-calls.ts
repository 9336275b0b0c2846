/**
 * If a journal does not fit this worker's code, the worker leaves the call: it parks it again, for a worker with other code.
 * Left calls fall due at the start of a round of two seconds. A worker that has left a call stands back, which means that it
 * does not poll early in each round. Any other worker therefore gets the call first.
 */
import type { TaskCall } from '@celeriac/celery'
import { findNewerWorkerWaitMs, type TaskApp } from '../worker/plain/app/task-app.ts'
import { journalKeyOf, waitedHeader } from './journal-records.ts'

/** Holds `SINCE/RETRIES`: when the call was first left, and its retry count then. A run that goes on removes it. */
export const leftHeader = 'celeriac_left'

const roundMs = 2_000
/** The other workers poll twice in this time. It begins early, because clocks are compared across a round trip. */
const headStartMs = { before: 100, after: 500 }

export const hasWaited = (call: TaskCall): boolean =>
  call.headers[waitedHeader] !== undefined && call.headers[waitedHeader] === journalKeyOf(call)

/** Gives null unless the parked message with these headers was left. */
export function findLeftSince(headers: Readonly<Record<string, unknown>> = {}): Date | null {
  const text = headers[leftHeader]
  return typeof text === 'string' ? new Date(Number(text.split('/')[0])) : null
}

interface LeftWait {
  readonly header: string
  readonly waitedMs: number
  /** The call goes on when this is no longer positive. */
  readonly leftMs: number
}

/** With `spansRetries`, a retry does not begin a new wait. */
export function measureWait(call: TaskCall, app: TaskApp, now: number, spansRetries = false): LeftWait {
  const text = call.headers[leftHeader]
  const [noted = 0, retries] = typeof text === 'string' && hasWaited(call) ? text.split('/').map(Number) : []
  const since = noted > 0 && (spansRetries || retries === call.retries) ? noted : now
  const leftMs = since + findNewerWorkerWaitMs(app) - now
  return { header: `${since}/${call.retries}`, waitedMs: now - since, leftMs }
}

/** The offers get rarer, because after a rollback every waiting call is left. */
export const findNextOffer = (storeNow: number, { waitedMs, leftMs }: LeftWait): number =>
  Math.ceil((storeNow + Math.max(1, Math.min(waitedMs / 8, leftMs))) / roundMs) * roundMs

/** The time that remains of the other workers' head start in this round. */
export const findHeadStartMs = (storeNow: number): number =>
  Math.max(0, headStartMs.before + headStartMs.after - ((storeNow + headStartMs.before) % roundMs))
