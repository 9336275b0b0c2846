import { constants } from 'node:os'
import { messageOf, type Delivery } from '@celeriac/core'
import type { SettledEnd, Settler, UntoldEnd } from '@celeriac/queue/worker'
import type { Logger } from '@celeriac/runtime'
import type { CeleryParent } from './celery-parent.ts'
import { endSchema } from './frames.ts'

/** The parent tells the ends that no child can, as Celery's main process does. */
export class CelerySettler implements Settler {
  /** The latest revocation has named this signal for terminating. */
  signal = constants.signals.SIGTERM
  revokedByApplication: ReadonlySet<string> = new Set()
  readonly accepts: Settler['accepts']
  readonly #parent: CeleryParent
  readonly #logger: Logger

  constructor(parent: CeleryParent, contentTypes: readonly string[], logger: Logger) {
    this.accepts = ({ contentType = '' }) => contentTypes.includes(contentType)
    this.#parent = parent
    this.#logger = logger
  }

  get isAlive(): boolean {
    return this.#parent.isAlive
  }

  async report(delivery: Delivery, end: UntoldEnd): Promise<SettledEnd> {
    const frame = { type: 'report', ...end, signal: this.signal }
    try {
      return endSchema.parse(await this.#parent.ask(frame, delivery))
    } catch (err) {
      this.#logger.error({ err, task_id: delivery.correlationId }, 'the end of a call was not stored')
      const shown = { exception_type: 'WorkerLostError', exception_message: messageOf(err) }
      const untold = { kind: 'settled', reason: 'worker_lost', events: [], shown } as const
      return end.isAcknowledged === true || this.#parent.isAlive
        ? { ...untold, outcome: 'failed', acknowledgement: 'reject' }
        : { ...untold, outcome: 'returned', acknowledgement: 'requeue' }
    }
  }

  noteRevocation(ids: readonly string[], signal: unknown): void {
    const name = `SIG${String(signal).toUpperCase().replace(/^SIG/, '')}` as NodeJS.Signals
    this.signal = typeof signal === 'number' ? signal : (constants.signals[name] ?? constants.signals.SIGTERM)
    // Celery marks these calls as revoked at once, wherever their messages are.
    if (ids.length > 0) this.#parent.tell({ type: 'control', method: 'revoke', arguments: { task_id: ids } })
  }
}
