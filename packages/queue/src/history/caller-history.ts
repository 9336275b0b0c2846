import type { PublishStep } from '@celeriac/celery'
import type { HistoryRecord } from '@celeriac/contracts/messages'
import type { Instant } from '@celeriac/core'
import type { CallMessage } from '../destinations.ts'
import { attemptRecord, toInstant, toName } from './attempt-record.ts'
import { CallDisplay } from './call-display.ts'
import { findTags } from './call-input.ts'
import { CallRecords, queueOfMessage, type CallRecordsOptions } from './call-records.ts'
import { HistoryPolicies, type HistorySettings, type KnownTasks } from './history-options.ts'
import { HistorySender, type HistorySenderOptions } from './history-sender.ts'
import { Sampler } from './sampler.ts'

/** Records a sample of the calls that an application sends, so that they are visible while they wait. */
export class CallerHistory {
  readonly records: CallRecords
  readonly #sender: HistorySender
  readonly #policies: HistoryPolicies
  readonly #sampler = new Sampler()
  readonly #prefix: string

  constructor(
    options: HistorySenderOptions & CallRecordsOptions,
    settings: HistorySettings,
    tasks: KnownTasks,
  ) {
    this.#sender = new HistorySender(options)
    this.#policies = new HistoryPolicies(settings, tasks)
    this.records = new CallRecords(options, this.#policies)
    this.#prefix = options.prefix
  }

  /** The broker has confirmed the messages of these steps. Never throws. */
  recordSent(steps: readonly PublishStep[], messages: readonly CallMessage[], sentAt: Instant): void {
    if (!this.#sender.takesRecords) return
    for (let index = 0; index < steps.length; index++) {
      const { call } = steps[index] as PublishStep
      const { isRecorded, perSecond } = this.#policies.of(call.task)
      if (isRecorded && this.#sampler.admit(call.task, perSecond, sentAt))
        this.#add(call, messages[index] as CallMessage, sentAt)
    }
  }

  stop(): Promise<void> {
    return this.#sender.stop()
  }

  #add(call: PublishStep['call'], message: CallMessage, sentAt: Instant): void {
    this.#sender.add((): HistoryRecord => {
      const record = attemptRecord(call, 'waiting', sentAt)
      record.sent_at = sentAt
      const queue = queueOfMessage(message, this.#prefix)
      record.queue = queue && toName(queue)
      record.eta = toInstant(message.headers?.['eta'])
      record.expires = toInstant(message.headers?.['expires'])
      // A task that is called by name may be sensitive. Its worker knows, and records the arguments.
      if (!this.#policies.of(call.task).isDeclared) return record
      const display = new CallDisplay(call, this.#policies)
      record.args = display.args()
      record.kwargs = display.kwargs()
      record.tags = findTags(call, this.#policies)
      return record
    })
  }
}
