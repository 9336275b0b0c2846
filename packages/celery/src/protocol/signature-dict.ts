import type { TaskObject, TaskValue } from './task-value.ts'

/**
 * A signature crosses the wire as this dict. It is a type alias and not an interface, so that it is a `TaskObject` and
 * can be an argument or an option like any other value.
 */
export type SignatureDict = {
  readonly task: string
  readonly args: readonly TaskValue[]
  readonly kwargs: TaskObject
  readonly options: SignatureOptions
  readonly subtask_type: (typeof subtaskTypes)[number] | null
  readonly immutable: boolean
}

export const subtaskTypes = ['chain', 'group', 'chord', 'chunks', 'xmap', 'xstarmap'] as const

/**
 * The options of a signature have Celery's names. Unknown ones are kept, stamps among them. Times are seconds. A null
 * means the same as an absent option.
 */
export type SignatureOptions = {
  readonly task_id?: string | null
  readonly reply_to?: string | null
  readonly root_id?: string | null
  readonly parent_id?: string | null
  readonly group_id?: string | null
  readonly group_index?: number | null
  /** This is the body of the chord that this task is a header member of. */
  readonly chord?: SignatureDict | null
  /** The steps that follow are listed in reverse, so the next one is the last element. */
  readonly chain?: readonly SignatureDict[] | null
  readonly link?: SignatureDict | readonly SignatureDict[] | null
  readonly link_error?: SignatureDict | readonly SignatureDict[] | null
  readonly queue?: string | null
  readonly exchange?: string | null
  readonly routing_key?: string | null
  readonly priority?: number | null
  readonly countdown?: number | null
  /** A text is in ISO 8601. */
  readonly eta?: string | Date | null
  /** A number counts seconds from now, and a text is in ISO 8601. */
  readonly expires?: number | string | Date | null
  readonly time_limit?: number | null
  readonly soft_time_limit?: number | null
  readonly serializer?: string | null
  readonly compression?: string | null
  readonly shadow?: string | null
  readonly ignore_result?: boolean | null
  readonly retries?: number | null
  readonly replaced_task_nesting?: number | null
  readonly headers?: TaskObject | null
  readonly stamped_headers?: readonly string[] | null
} & OtherOptions

/** This stands apart because without `exactOptionalPropertyTypes` the options above include `undefined`. */
type OtherOptions = { readonly [option: string]: TaskValue }

/** The DAG engine links an errback of this name to its plain tasks. Our workers pass it the error as well as the id. */
export const taskFailedName = 'celeriac.task_failed'

/** The callback and the errback by which a child answers a durable call. */
export const stepSucceededName = 'celeriac.step_succeeded'
export const stepFailedName = 'celeriac.step_failed'
export const isStepAnswer = (task: string): boolean => task === stepSucceededName || task === stepFailedName
