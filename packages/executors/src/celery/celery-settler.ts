import { constants } from 'node:os'
import { callLogLineSchema } from '@celeriac/contracts/task-messages'
import { messageOf, type Delivery } from '@celeriac/core'
import { maxFrameBytes } from '@celeriac/python-pool'
import type { KeyedEnd, SettledEnd, Settler, UntoldEnd } from '@celeriac/queue/worker'
import type { Logger } from '@celeriac/runtime'
import { z } from 'zod'
import type { CeleryParent } from './celery-parent.ts'
import { endSchema, readFrames } from './frames.ts'
import { keyedEndSchema } from './keyed-end.ts'
import type { Manifest } from './manifest.ts'
import { PythonKeys } from './python-keys.ts'

/** `call_output.py` writes this. */
const outputSchema = z.object({
  id: z.string(),
  retries: z.int(),
  progress: z.string().optional(),
  line: callLogLineSchema.optional(),
})

/** The parent tells the ends that no child can, as Celery's main process does. */
export class CelerySettler implements Settler {
  /** The latest revocation has named this signal for terminating. */
  signal = constants.signals.SIGTERM
  revokedByApplication: ReadonlySet<string> = new Set()
  readonly accepts: Settler['accepts']
  readonly keys: PythonKeys
  readonly #parent: CeleryParent
  readonly #logger: Logger

  constructor(parent: CeleryParent, manifest: Manifest, logger: Logger) {
    this.accepts = ({ contentType = '' }) => manifest.accept.includes(contentType)
    this.keys = new PythonKeys(manifest, parent.command, logger)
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

  async findReplacementEnd(task: string, id: string): Promise<KeyedEnd | null> {
    return keyedEndSchema.nullable().parse(await this.#parent.ask({ type: 'replacement_end', task, id }))
  }

  watchOutput(listener: Parameters<Settler['watchOutput']>[0]): void {
    // Python connects again after a fault, which a call that is interrupted while it writes can cause.
    this.#parent.onOutputConnection = (socket) =>
      readFrames(
        socket,
        maxFrameBytes,
        (frame) => listener(outputSchema.parse(frame)),
        () => {},
      )
  }

  noteRevocation(ids: readonly string[], signal: unknown): void {
    const name = `SIG${String(signal).toUpperCase().replace(/^SIG/, '')}` as NodeJS.Signals
    this.signal = typeof signal === 'number' ? signal : (constants.signals[name] ?? constants.signals.SIGTERM)
    // Celery marks these calls as revoked at once, wherever their messages are.
    if (ids.length > 0) this.#parent.tell({ type: 'control', method: 'revoke', arguments: { task_id: ids } })
  }
}
