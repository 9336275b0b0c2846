import { messageOf, type Broker, type ConsumeOptions, type Consumer, type Delivery } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'

/**
 * What a consumer may hold. With `steady` it has up to `prefetch` unacked deliveries at any time, with `exact` it gets
 * `prefetch` more from now on, and with null it is not subscribed.
 */
export type Room = { readonly kind: 'steady' | 'exact'; readonly prefetch: number } | null

export interface PacedConsumerOptions {
  readonly broker: Broker
  readonly queue: string
  /** It is asked again whenever the subscription is told to follow. */
  readonly room: () => Room
  readonly onDelivery: (delivery: Delivery) => void
  /** The broker delivers again, here or elsewhere, what the consumer got and has not acked. */
  readonly onLost: () => void
  readonly whenFiled?: ConsumeOptions['whenFiled']
  readonly countFree?: ConsumeOptions['countFree']
  readonly onPoison?: ConsumeOptions['onPoison']
  readonly onMissing?: ConsumeOptions['onMissing']
  readonly onTimeout?: ConsumeOptions['onTimeout']
  readonly logger: Logger
}

/**
 * A consumer that is subscribed while its owner has room, with a prefetch count that fits. AMQP sets the count once per
 * subscription, so another count is another subscription; what was delivered on the last one can still be settled.
 */
export class PacedConsumer {
  /** Whether the broker had the subscription when it last said so. */
  isActive = false
  readonly #options: PacedConsumerOptions
  #current: { readonly consumer: Consumer; readonly room: NonNullable<Room> } | null = null
  /** The number of deliveries since the subscription began or was last resumed. */
  #taken = 0
  #adjusting: Promise<void> | null = null
  /** The broker has been asked for a consumer; while it is away, this takes as long as it is. */
  #isSubscribing = false

  constructor(options: PacedConsumerOptions) {
    this.#options = options
  }

  get isSubscribed(): boolean {
    return this.isActive && this.#current !== null
  }

  wake(): void {
    this.#current?.consumer.wake?.()
  }

  /** Lets the subscription follow the room. A cancel is on its way before this returns. Rejects as `Broker.consume` does. */
  follow(): Promise<void> {
    if (this.#adjusting === null && this.#wanted() !== 'same') this.#adjusting = this.#follow()
    return this.#adjusting ?? Promise.resolve()
  }

  /** Follows the room, and resolves when no subscription is left that asks for more. A failure is logged. */
  async settled(): Promise<void> {
    const { logger, room } = this.#options
    const followed = this.follow().catch((error: unknown) =>
      logger.warn({ reason: messageOf(error) }, 'the subscription of a queue was not changed'),
    )
    // A subscription that is yet to come is cancelled when it comes. Its owner gives back what it delivers meanwhile.
    if (!this.#isSubscribing) await followed
    else if (room() === null) await this.#current?.consumer.cancel()
  }

  async #follow(): Promise<void> {
    try {
      // The last check and the end are one synchronous step, so a change of the room either comes before it or finds it done.
      for (let wanted = this.#wanted(); wanted !== 'same'; wanted = this.#wanted()) {
        const old = this.#current
        // A queue that deletes itself with its last consumer must keep one while a steady count changes.
        if (old?.room.kind === 'steady' && wanted?.kind === 'steady') await this.#subscribe(wanted)
        else this.#current = null
        if (old !== null) await old.consumer.cancel()
        else if (wanted !== null) await this.#subscribe(wanted)
      }
    } finally {
      this.#adjusting = null
    }
  }

  #wanted(): Room | 'same' {
    const room = this.#options.room()
    const current = this.#current
    if (current === null) return room === null ? 'same' : room
    if (room === null || room.kind !== current.room.kind) return room
    const left = room.kind === 'exact' ? current.room.prefetch - this.#taken : current.room.prefetch
    return left === room.prefetch ? 'same' : room
  }

  async #subscribe(room: NonNullable<Room>): Promise<void> {
    const { broker, queue, onDelivery, onLost, whenFiled } = this.#options
    this.#isSubscribing = true
    this.#taken = 0
    try {
      const consumer = await broker.consume({
        queue,
        prefetch: room.prefetch,
        ...(whenFiled && { whenFiled }),
        countFree: this.#options.countFree,
        onPoison: this.#options.onPoison,
        onMissing: this.#options.onMissing,
        onTimeout: this.#options.onTimeout,
        onDelivery: (delivery) => {
          this.#taken += 1
          onDelivery(delivery)
        },
        onState: (state) => {
          this.isActive = state === 'active'
          if (state === 'lost') onLost()
          else this.#taken = 0
        },
      })
      this.#current = { consumer, room }
    } finally {
      this.#isSubscribing = false
    }
  }
}
