import type { TaskObject, TaskValue } from '../protocol/task-value.ts'

/** Celery stores and sends these states. Tasks may report states of their own too. */
export const celeryTaskStates = [
  'PENDING',
  'RECEIVED',
  'STARTED',
  'PROGRESS',
  'RETRY',
  'SUCCESS',
  'FAILURE',
  'REVOKED',
  'REJECTED',
  'IGNORED',
] as const
export type CeleryTaskState = (typeof celeryTaskStates)[number]

export const readyStates: ReadonlySet<string> = new Set(['SUCCESS', 'FAILURE', 'REVOKED'])
/**
 * Tells whether a state is stored where another one is. An end is replaced by an end only, and a SUCCESS by nothing: a
 * worker that died after its task had ended, or been sent on, leaves a delivery whose second start would otherwise hide
 * the end.
 * @internal
 */
export const replacesState = (stored: string | undefined, next: string): boolean =>
  stored === undefined || !readyStates.has(stored) || (stored !== 'SUCCESS' && readyStates.has(next))

export const exceptionStates: ReadonlySet<string> = new Set(['FAILURE', 'RETRY', 'REVOKED'])

/** An error crosses the wire as Python's class name, its arguments and its module. */
export interface ExceptionInfo {
  readonly exc_type: string
  readonly exc_message: readonly TaskValue[] | string
  readonly exc_module: string | null
}

/** Celery writes an AsyncResult or a GroupResult as `[[id, parent | null], children | null]`. */
export type ResultTuple = readonly [
  readonly [id: string, parent: ResultTuple | null],
  readonly ResultTuple[] | null,
]

/** Result backends keep and send the state of a task in this form. The names are those on the wire. */
export interface TaskMeta {
  readonly task_id: string
  readonly status: string
  /** This is the returned value, an {@link ExceptionInfo}, or what the task reported with a state of its own. */
  readonly result: TaskValue
  readonly traceback: string | null
  readonly children: readonly ResultTuple[]
  readonly date_done: string | null
  readonly group_id?: string | null
  readonly parent_id?: string | null
  /** Present when the result or the error must not be shown to people. Celery ignores it. */
  readonly sensitive?: true
  /** Tells which of the calls with this id has stored the state. Celery ignores it. */
  readonly celeriac_call?: string
  /** When a call that is `PENDING` is due. Celery ignores it. */
  readonly eta?: string
  /** The fields of the call are only there with `resultExtended`. A `PENDING` state always has its name and queue. */
  readonly name?: string
  readonly args?: TaskValue
  readonly kwargs?: TaskObject
  readonly worker?: string
  readonly retries?: number
  readonly queue?: string
  readonly stamped_headers?: readonly string[]
  /** On the wire each stamp is a field of the meta itself, named by `stamped_headers`. */
  readonly stamps?: TaskObject
}

/** One header member of a chord has ended. */
export interface ChordPart {
  readonly groupId: string
  readonly taskId: string
  /** A member that was added to the chord later has no place in the header, and comes last. */
  readonly groupIndex: number | null
  readonly state: string
  readonly result: TaskMeta['result']
}

/** Orders parts by their place in the header. Those without a place come last, in the order of their arrival. */
export const byPlace = (left: ChordPart, right: ChordPart): number =>
  (left.groupIndex ?? Infinity) - (right.groupIndex ?? Infinity) || 0
