import type { SignatureDict } from './signature-dict.ts'
import type { TaskObject, TaskValue } from './task-value.ts'

/**
 * A call is one decoded task message. Only `writeTask` and `readTask` know how it is spread over headers and body. An
 * absent field is null, never undefined.
 * @internal
 */
export interface TaskCall {
  readonly id: string
  readonly task: string
  readonly args: readonly TaskValue[]
  readonly kwargs: TaskObject
  /** This names the first task of the workflow, which may be the task itself. */
  readonly rootId: string
  /** This names the task that published this one. */
  readonly parentId: string | null
  readonly group: string | null
  readonly groupIndex: number | null
  readonly retries: number
  /** Both times are in ISO 8601 and have a time zone. */
  readonly eta: string | null
  readonly expires: string | null
  /** The limits are in seconds, and in this order on the wire. */
  readonly timelimit: readonly [hard: number | null, soft: number | null]
  /** Logs and monitors show this instead of the name of the task. */
  readonly shadow: string | null
  readonly origin: string | null
  /** Monitors show these texts, which are made from the arguments by default. Set them to keep those private. */
  readonly argsrepr?: string | null
  readonly kwargsrepr?: string | null
  readonly ignoreResult: boolean
  readonly replacedTaskNesting: number
  readonly stampedHeaders: readonly string[] | null
  readonly stamps: TaskObject
  /** The protocol does not name these headers (`headers` of `applyAsync`, and each stamp). A retry keeps them. */
  readonly headers: TaskObject
  /** The rpc backend answers to this queue. It is null when nobody waits there. */
  readonly replyTo: string | null
  /** The priority runs from 0, the default, to 255. */
  readonly priority: number
  /** Of the further AMQP properties, only `app_id`, `message_id` and `type` are sent. */
  readonly properties: Readonly<Record<string, string>>
  readonly callbacks: readonly SignatureDict[] | null
  readonly errbacks: readonly SignatureDict[] | null
  /** The steps that follow are listed in reverse, so the next one is the last element. */
  readonly chain: readonly SignatureDict[] | null
  /** This is the body of the chord that this task is a header member of. */
  readonly chord: SignatureDict | null
}

/** A route says how a call is put on the wire and where it goes. @internal */
export interface TaskRoute {
  /** '' is the default exchange: the routing key names the queue. */
  readonly exchange: string
  readonly routingKey: string
  /** This is `json`, `msgpack` or `yaml`. */
  readonly serializer: string
  /** This is `gzip`, `zstd` or `brotli`, or null for no compression. */
  readonly compression: string | null
}
