/** The calls and runs of the reference model. Times are milliseconds. `…Turn` is a position in the order of all events. */
import type { CallSpec, TaskSpec } from './scenario.ts'

export interface Call extends CallSpec {
  readonly id: string
  taskId?: string
  readonly limits: TaskSpec
  /** The call whose handler made this one. */
  readonly parent?: Call
  readonly madeTurn: number
  /** The call's own time stamp lies between these two. */
  readonly madeFrom: number
  madeTo: number
  readonly runs: Run[]
  /** Until this time, something certainly kept the call from starting. */
  blockedUntil: number
  /** It was seen to wait in its line, so no worker holds it. */
  isFiled: boolean
  /** When it was first seen there. */
  filedTurn?: number
  /** In this turn, a stopping worker sent it to the end of its queue. */
  returnedTurn?: number
  /** A later call of its burst was in the line before this one could start. */
  isSuperseded: boolean
  /** How often a worker died or was aborted while it may have held the call. Each time may repeat a run. */
  doubts: number
  overtaken: number
  /** It is `raced` if the call may have been starting just then. */
  revocation?: 'certain' | 'raced'
  answer?: { readonly run: Run | 'revoked'; readonly turn: number }
}

export interface Run {
  /** The handler returns or throws this, so a result names the run that produced it. */
  readonly token: string
  readonly call: Call
  readonly retries: number
  readonly worker: string
  readonly startTurn: number
  readonly startedAt: number
  /** Its turn at a rate was not before this time. The start itself can be late. */
  readonly notBefore: number
  outcome?: 'succeed' | 'fail' | 'retry' | 'lost'
  endTurn?: number
  endedAt?: number
}

/** Calls with the same lane share that limit. */
export function laneOf(call: Call, limit: 'concurrency' | 'rate' | 'sharing'): string | undefined {
  const { limits, key } = call
  if (limit === 'sharing') return (limits.unique ?? limits.debounce) && `${limits.name}/${key}`
  const declared = limits[limit]
  return declared && `${declared.name ?? limits.name}/${declared.perKey ? key : '*'}`
}

export const isOpen = ({ outcome }: Run): boolean => outcome === undefined
export const isWaiting = (call: Call): boolean => call.answer === undefined && !call.runs.some(isOpen)
export const ids = (calls: readonly Call[]): string => calls.map(({ id }) => id).join(', ')
