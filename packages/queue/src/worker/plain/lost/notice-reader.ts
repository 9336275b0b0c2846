import type { Delivery } from '@celeriac/core'
import { z } from 'zod'
import { parseJsonHeader } from '../../../json-header.ts'
import { keptCallSchema, silenceMs, tickMs, type KeptCall } from './call-ledger.ts'

/** A notice is no task message, so no worker can run it. */
const noticeSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('running'), instance: z.string(), key: z.string(), call: keptCallSchema }),
  z.object({ type: z.literal('ended'), instance: z.string(), key: z.string() }),
  z.object({ type: z.literal('alive'), instance: z.string(), worker: z.string() }),
])

export type Notice = z.infer<typeof noticeSchema>

interface HeldNotice {
  readonly delivery: Delivery
  readonly instance: string
  /** Null for an end whose call has not arrived. A former reader may still have to return that call. */
  readonly call: KeptCall | null
  silentMs: number
  isReplaced: boolean
}

/**
 * Holds the notices of running calls unacknowledged, so that the next reader gets them if this one dies.
 *
 * Silence is measured in the reader's own heartbeats, as they come back through the queue. So no time passes while the reader is
 * paused, cut off or behind, or while RabbitMQ blocks publishers.
 */
export class NoticeReader {
  readonly #instance: string
  readonly #held = new Map<string, HeldNotice>()

  constructor(instance: string) {
    this.#instance = instance
  }

  get isHolding(): boolean {
    return this.#held.size > 0
  }

  receive(delivery: Delivery): void {
    const notice = parseJsonHeader(noticeSchema, new TextDecoder().decode(delivery.body))
    if (notice === null) return delivery.ack()
    if (notice.type === 'alive') {
      this.#noteHeartbeat(notice.instance, notice.worker)
      return delivery.ack()
    }
    const { key, instance } = notice
    const call = notice.type === 'running' ? notice.call : null
    const earlier = this.#held.get(key)
    if (earlier?.call === null) return delivery.ack()
    this.#drop(key)
    if (earlier !== undefined && call === null) return delivery.ack()
    this.#held.set(key, { delivery, instance, call, silentMs: 0, isReplaced: false })
  }

  async sweep(fail: (call: KeptCall) => Promise<void>): Promise<void> {
    for (const [key, { call, silentMs, isReplaced }] of this.#held) {
      if (silentMs < silenceMs[isReplaced ? 'sameName' : 'any']) continue
      if (call !== null) await fail(call)
      this.#drop(key)
    }
  }

  /** Leaves the notices to the next reader. */
  release(): void {
    for (const { delivery } of this.#held.values()) delivery.requeue()
    this.#held.clear()
  }

  #drop(key: string): void {
    this.#held.get(key)?.delivery.ack()
    this.#held.delete(key)
  }

  #noteHeartbeat(instance: string, worker: string): void {
    for (const held of this.#held.values()) {
      if (held.call !== null && held.instance === instance) {
        held.silentMs = 0
        held.isReplaced = false
        continue
      }
      if (instance === this.#instance) held.silentMs += tickMs
      if (held.call?.worker === worker) held.isReplaced = true
    }
  }
}
