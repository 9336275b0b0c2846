import { hash } from 'node:crypto'
import { headersSentAgain, identityOf } from '@celeriac/broker'
import { readIdentity } from '@celeriac/celery'
import type { CallPlace, LineClaim, ClaimEnd, Delivery } from '@celeriac/core'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { noteHeader, type CallNote } from './call-note.ts'
import { Lease, type LeaseDeps } from './lease.ts'

/** All stored calls of a task id begin with this, so that a revocation finds them. */
export const entryPrefixOf = (taskId: string): string => hash('sha256', taskId, 'base64url').slice(0, 12)

/** A message that is delivered twice gets the same id. Another call with the same task id gets its own. */
export function entryIdOf({ key, name, queue, call, deliveries }: PlainTask): string {
  const head = Buffer.from(JSON.stringify([key, name, queue, call.eta, readIdentity(call).instance.text]))
  const digest = hash('sha256', Buffer.concat([head, deliveries[0].body]), 'base64url')
  return entryPrefixOf(call.id) + digest.slice(0, 12)
}

/** A worker renews this lease while it holds the call, so that even a store that has lost the call shows it. */
export const heldKeyOf = (token: string): string => `held:${token}`

type Message = Omit<Delivery, 'queue' | 'ack' | 'requeue' | 'giveBack' | 'reject'>

/**
 * The parts of a delivery that outlast it. This file extends objects with `Object.assign`, because V8 takes several times
 * as long to add fields to a spread copy.
 */
export const messageOf = (delivery: Delivery): Message =>
  Object.assign(identityOf(delivery), delivery.priority !== undefined && { priority: delivery.priority }, {
    headers: headersSentAgain(delivery.headers),
    exchange: delivery.exchange,
    routingKey: delivery.routingKey,
    redelivered: delivery.redelivered,
    deliveryCount: delivery.deliveryCount,
    body: delivery.body,
  })

export function encodeMessage(delivery: Delivery): string {
  const { buffer, byteOffset, byteLength } = delivery.body
  const body = Buffer.from(buffer, byteOffset, byteLength).toString('base64')
  return JSON.stringify(Object.assign(messageOf(delivery) as object, { body }))
}

export function decodeMessage(text: string): Message {
  const message = JSON.parse(text) as Omit<Message, 'body'> & { body: string | Uint8Array }
  return Object.assign(message, { body: Buffer.from(message.body as string, 'base64') })
}

/** A copy of a claimed call may arrive before the claim ends. This note keeps it from being taken for a repeat. */
export function encodeTravellingNote(note: CallNote, { id, generation }: LineClaim): string {
  const entry = { id, generation: generation + 1 }
  return JSON.stringify(
    Object.assign({}, note, {
      entry,
      awayUntil: undefined,
      probe: undefined,
      token: undefined,
      found: undefined,
    }),
  )
}

export interface ClaimHost {
  readonly queue: string
  end(end: ClaimEnd, isReview: boolean): void
  /** The call with this token must not run again, even if the store forgets its end. */
  logAck(token: string): void
  /** Lets the broker reject a copy, so that the queue's dead-letter exchange applies. Resolves with false if that failed. */
  reject(delivery: Delivery): Promise<boolean>
}

const storedCall = Symbol('stored call')
const ignoresLoss = { onLost: (): void => {}, onExpired: (): void => {} }

/** A call that this worker has claimed from the store. To the rest of the worker it is a delivery like any other. */
export class StoredCall {
  readonly claim: LineClaim
  readonly note: CallNote
  readonly delivery: Delivery
  hasStarted = false
  /** How an acknowledgement ends the claim. */
  ending: Pick<ClaimEnd, 'outcome' | 'place'> = { outcome: 'ended' }
  readonly #host: ClaimHost
  readonly #deps: LeaseDeps
  readonly #leases: readonly Lease[]
  #expired: StoredCall | undefined
  #state: 'open' | 'held' | 'acknowledged' | 'settled' = 'open'

  constructor(
    claim: LineClaim & { readonly message: string },
    askedAt: number,
    host: ClaimHost,
    deps: LeaseDeps,
  ) {
    const { holder, returns } = claim
    const message = decodeMessage(claim.message)
    this.claim = claim
    this.note = JSON.parse(claim.note) as CallNote
    this.#host = host
    this.#deps = deps
    const keys = [`claim:${holder}`, ...(this.note.token === undefined ? [] : [heldKeyOf(this.note.token)])]
    this.#leases = keys.map(
      (key) => new Lease({ kind: 'claim', key, max: 1 }, { holder, askedAt }, deps, ignoresLoss),
    )
    this.delivery = Object.assign(message, {
      headers: Object.assign(message.headers ?? {}, { [noteHeader]: encodeTravellingNote(this.note, claim) }),
      queue: host.queue,
      // A call that only holds the place of its retry would be taken for a repeat of the ended attempt, and be dropped.
      redelivered: this.note.awayUntil === undefined && (message.redelivered || returns > 0),
      deliveryCount: message.deliveryCount + returns,
      ack: () => this.#acknowledge(),
      requeue: () => this.#settle({ outcome: this.hasStarted ? 'interrupted' : 'returned' }),
      giveBack: () => this.#settle({ outcome: 'returned' }),
      reject: () => this.#reject(),
      [storedCall]: this,
    })
  }

  static of(delivery: Delivery): StoredCall | undefined {
    const stored = (delivery as { readonly [storedCall]?: StoredCall })[storedCall]
    return stored?.delivery === delivery ? stored : undefined
  }

  /** The store ignores the end of an expired claim, so the next claim of that call reports it instead. */
  takeOver(earlier: Delivery): void {
    const stored = StoredCall.of(earlier)
    if (stored?.claim.id === this.claim.id && stored.claim.generation === this.claim.generation)
      this.#expired = stored
  }

  /** Lets the call wait in another place. */
  move(place: CallPlace): void {
    this.#settle({ outcome: 'returned', place })
  }

  /** Keeps an early acknowledgement back until the work has ended, because the call's group must wait that long. */
  async holdDuring(work: () => void | Promise<void>): Promise<void> {
    if (this.#state === 'open') this.#state = 'held'
    try {
      await work()
    } finally {
      if (this.#state === 'acknowledged') this.#settle(this.ending)
      else if (this.#state === 'held') this.#state = 'open'
    }
  }

  #acknowledge(): void {
    if (this.#state !== 'held' && this.#state !== 'open') return
    const { ending } = this.#expired ?? this
    if (ending.outcome !== 'returned' && this.note.token !== undefined) this.#host.logAck(this.note.token)
    if (this.#state === 'held') this.#state = 'acknowledged'
    else this.#settle(ending)
  }

  #reject(): void {
    if (this.#state === 'settled') return
    const settle = (isSent: boolean): void => this.#settle(isSent ? this.ending : { outcome: 'interrupted' })
    this.#deps.track(this.#host.reject(this.delivery).then(settle))
  }

  #settle(how: Pick<ClaimEnd, 'outcome' | 'place'>): void {
    if (this.#state === 'settled') return
    this.#state = 'settled'
    for (const lease of this.#leases) lease.stopRenewing()
    const { id, holder, line } = this.claim
    this.#host.end({ id, holder, ...how }, line === '')
  }
}
