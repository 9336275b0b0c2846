/** A call of a task with tags has a record in the result backend, from which `app.findCall` reads it in any state. */
import { hash } from 'node:crypto'
import { isDelayLevel, undelayedRoutingKey } from '@celeriac/broker'
import { callHeader, readTask, type MessageCodec, type PublishStep, type TaskCall } from '@celeriac/celery'
import { within, type Logger } from '@celeriac/runtime'
import type { CallMessage } from '../destinations.ts'
import { CallBatcher } from '../result/postgres/call-batcher.ts'
import type { ResultBackend, StoredResult } from '../result/result-backend.ts'
import { isSharedBackend } from '../result/revocation-records.ts'
import { encodeInput, findTags } from './call-input.ts'
import type { HistoryPolicies } from './history-options.ts'
import { afterUnref } from './history-sender.ts'

/** Its texts are masked. Records outlive releases, so they may only gain optional fields. */
export interface CallRecord {
  /** The value of {@link callHeader}. */
  readonly identity: string
  readonly state: 'queued' | 'running' | 'succeeded' | 'failed' | 'revoked'
  readonly task: string
  readonly queue: string | undefined
  readonly retries: number
  readonly eta: string | null
  readonly tags: readonly string[]
  /** JSON text. */
  readonly input: string | undefined
}

export interface CallRecordsOptions {
  readonly backend: ResultBackend
  readonly codec: MessageCodec
  readonly prefix: string
  readonly logger: Logger
}

/** A call is sent without its record if the backend takes longer than this. */
const waitMs = 2_000

export const callRecordIdOf = (taskId: string): string =>
  `sent.${hash('sha256', taskId, 'base64url').slice(0, 22)}`

/** Gives undefined for a message that goes through an exchange. */
export function queueOfMessage(
  { exchange, routingKey, relay }: CallMessage,
  prefix: string,
): string | undefined {
  const isDirect = exchange === '' || (relay === undefined && isDelayLevel(exchange, prefix))
  return isDirect ? undelayedRoutingKey(routingKey) : undefined
}

/** Writes records in their order. No call depends on its record, so no method throws or waits long. */
export class CallRecords {
  readonly #options: CallRecordsOptions
  readonly #policies: HistoryPolicies
  readonly #warned = new Set<string>()
  readonly #writes = new CallBatcher<StoredResult, null>(async (results) => {
    await this.#options.backend.store(results)
    return results.map(() => null)
  }, 500)
  #last: Promise<unknown> | undefined

  constructor(options: CallRecordsOptions, policies: HistoryPolicies) {
    this.#options = options
    this.#policies = policies
  }

  /** Await it before the messages are published, because afterwards a worker may have written a later state. */
  addSent(steps: readonly PublishStep[], messages: readonly CallMessage[]): Promise<void> | undefined {
    const { codec, prefix } = this.#options
    let isAdded = false
    for (let index = 0; index < steps.length; index++) {
      const { task } = (steps[index] as PublishStep).call
      if (!this.#policies.of(task).hasTags) continue
      const message = messages[index] as CallMessage
      this.add(
        task,
        () => readTask(message, codec.decodeBody(message)),
        queueOfMessage(message, prefix),
        'queued',
      )
      isAdded = true
    }
    return isAdded ? this.flush() : undefined
  }

  add(task: string, read: () => TaskCall, queue: string | undefined, state: CallRecord['state']): void {
    const onError = (err: unknown): void =>
      this.#warnOnce({ err, task }, 'a call was not recorded for app.findCall()')
    try {
      const call = read()
      const onProblem = (problem: string): void =>
        this.#warnOnce({ task }, `a call lacks some of its tags: ${problem}`)
      const tags = findTags(call, this.#policies, onProblem) ?? []
      if (!isSharedBackend(this.#options.backend)) return
      const { id, retries, eta, headers } = call
      const [identity, input] = [headers[callHeader] as string, encodeInput(call, this.#policies)]
      const record: CallRecord = { identity, state, task, queue, retries, eta, tags, input }
      // The status is not one of Celery's ends, so each write replaces the last, and the API shows no result.
      const meta = {
        status: 'CALL',
        result: JSON.stringify(record),
        traceback: null,
        children: [],
        date_done: null,
      }
      this.#last = this.#writes
        .add({ replyTo: null, meta: { ...meta, task_id: callRecordIdOf(id) } })
        .catch(onError)
    } catch (error) {
      onError(error)
    }
  }

  async flush(): Promise<void> {
    if (this.#last !== undefined) await within(waitMs, this.#last, { now: Date.now, after: afterUnref })
  }

  #warnOnce(fields: { readonly task: string; readonly err?: unknown }, text: string): void {
    if (this.#warned.size < this.#warned.add(fields.task + text).size) this.#options.logger.warn(fields, text)
  }
}
