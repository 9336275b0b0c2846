import { isFinalTaskState, type OperatorTaskState } from '@celeriac/core'
import type { OperatorChangeView } from '@celeriac/contracts'

/** A change of an operator task, with the version of the run's head when it was committed. */
export interface OperatorNews {
  readonly version: number
  readonly change: OperatorChangeView
}

/** Where in the life of its run an operator task is. */
export interface TaskPlace {
  /** Version of the run's head: a rerun, which takes finished tasks back to their beginning, raises it. */
  readonly version: number
  readonly attempt: number
  readonly state: OperatorTaskState
  /** An attempt waits for its lock before it is ready. */
  readonly lock?: string | undefined
}

/** How far a state is within its attempt. */
const stageOf = (state: OperatorTaskState): number => {
  if (isFinalTaskState(state)) return 6
  return ['pending', 'ready', 'queued', 'running', 'waiting', 'retry_wait'].indexOf(state)
}

/** True when `place` is not behind `known`. Equal places count as newer: they may differ in progress. */
export function isNewer(place: TaskPlace, known: TaskPlace): boolean {
  if (place.version !== known.version) return place.version > known.version
  if (place.attempt !== known.attempt) return place.attempt > known.attempt
  return known.lock !== undefined || stageOf(place.state) >= stageOf(known.state)
}
