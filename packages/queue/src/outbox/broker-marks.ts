/**
 * Applications may share an outbox table but not a broker, so each row is marked with a hash of its broker's address. One broker
 * can have several addresses, as inside and outside a cluster. A writer therefore leaves an empty queue named after its mark
 * on the broker, by which a relay with another address recognizes the mark as its own.
 */
import { createHash } from 'node:crypto'
import type { Broker, CallOutbox, Instant, OutboxMarks } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { declareMarker } from '../control/queue-handle.ts'
import type { DestinationsOptions } from '../destinations.ts'

interface MarkDeps extends Pick<DestinationsOptions, 'clock' | 'prefix'> {
  readonly broker: string | Broker
  readonly logger: Logger
}

const lookEveryMs = 10_000
const strandedMs = 600_000

/** Credentials and options may differ between processes, but Redis's key prefix makes another broker. */
function markOf(url: string): string {
  const address = url.replaceAll(/(?<=\/\/)[^;]*@|\?[^;]*/g, '')
  const keyPrefix = /[?&]global_keyprefix=([^&;]*)/.exec(url)?.[1] ?? ''
  return createHash('sha256').update(`${address} ${keyPrefix}`).digest('hex').slice(0, 16)
}

export class BrokerMarks {
  /** It is undefined for a broker that was given as an object, whose relay sends every row. */
  readonly own: string | undefined
  readonly #deps: MarkDeps
  readonly #connect: () => Promise<Broker>
  readonly #aliases = new Set<string>()
  readonly #reported = new Set<string>()
  #isDeclared = false
  #lookedAt: Instant = Number.NEGATIVE_INFINITY

  constructor(deps: MarkDeps, connect: () => Promise<Broker>) {
    this.own = typeof deps.broker === 'string' ? markOf(deps.broker) : undefined
    this.#deps = deps
    this.#connect = connect
  }

  get accepted(): OutboxMarks {
    return this.own === undefined ? null : [this.own, ...this.#aliases]
  }

  async declare(): Promise<void> {
    if (this.own === undefined || this.#isDeclared) return
    await declareMarker(await this.#connect(), this.#queueOf(this.own))
    this.#isDeclared = true
  }

  /** Looks now and then for due rows whose mark is another address of this broker. */
  async findAliases(table: CallOutbox): Promise<void> {
    const { clock, logger } = this.#deps
    if (this.own === undefined || clock.now() - this.#lookedAt < lookEveryMs) return
    this.#lookedAt = clock.now()
    for (const { mark, overdueMs } of await table.listMarks()) {
      if (this.accepted?.includes(mark)) continue
      if ((await (await this.#connect()).depths([this.#queueOf(mark)])).length > 0) this.#aliases.add(mark)
      else if (overdueMs > strandedMs && !this.#reported.has(mark)) {
        this.#reported.add(mark)
        logger.error(
          { mark },
          'calls in the outbox wait for another broker; start their application, or see the manual if this broker has replaced that one',
        )
      }
    }
  }

  #queueOf(mark: string): string {
    return `${this.#deps.prefix}celeriac.outbox.${mark}`
  }
}
