import type { Clock, Delivery, Instant, JsonObject } from '@celeriac/core'

export type Acknowledgement = 'ack' | 'reject' | 'requeue'

export const isExpired = ({ expires }: { readonly expires: string | null }, clock: Clock): boolean =>
  expires !== null && Date.parse(expires) <= clock.now()

/**
 * A task that this worker holds, with the deliveries that brought it. There can be several: after a reconnect the broker
 * delivers again what still runs here, and a sender publishes again what it cannot know to be published.
 */
export abstract class ReceivedTask {
  abstract readonly id: string
  abstract readonly name: string
  /** Deliveries with the same key are one task. */
  readonly key: string
  readonly queue: string
  readonly deliveries: [Delivery, ...Delivery[]]
  /** The name of the node. */
  readonly worker: string
  /** A task is `leaving` while its refusal is told or its message is on the way back; whoever sends that settles it. */
  state: 'scheduled' | 'reserved' | 'active' | 'leaving' = 'scheduled'
  startedAt: Instant | null = null
  isAcknowledged = false
  /** Its worker began to stop while it ran. The signal that stops a worker may hit the processes of its tasks too. */
  isWorkerStopping = false
  /** Ends the wait of a scheduled task. */
  cancelTimer?: () => void

  constructor(key: string, delivery: Delivery, worker: string) {
    this.key = key
    this.queue = delivery.queue
    this.deliveries = [delivery]
    this.worker = worker
  }

  /** Ends its execution because it was revoked. */
  abstract terminate(): void
  /** Ends its execution so that another worker gets it. With `isAborted`, this worker waits for no further message. */
  abstract handBack(isAborted: boolean): void

  get isWaiting(): boolean {
    return this.state === 'scheduled' || this.state === 'reserved'
  }

  /** A further delivery is settled with the others, or at once: their acks may have been lost with the connection. */
  attach(delivery: Delivery): void {
    if (this.isAcknowledged) delivery.ack()
    else this.deliveries.push(delivery)
  }

  acknowledge(how: Acknowledgement): void {
    if (this.isAcknowledged) return
    this.isAcknowledged = true
    for (const delivery of this.deliveries) delivery[how]()
  }

  /** The task as Celery's `inspect` shows it. Each kind adds its arguments, its route and its process. */
  info(): JsonObject {
    return {
      id: this.id,
      name: this.name,
      type: this.name,
      hostname: this.worker,
      time_start: this.startedAt === null ? null : this.startedAt / 1_000,
      acknowledged: this.isAcknowledged,
    }
  }
}
