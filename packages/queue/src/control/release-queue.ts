import { randomUUID } from 'node:crypto'
import {
  AppError,
  lineTiming,
  type Broker,
  type Clock,
  type Delivery,
  type LineClaim,
  type TaskLineStore,
} from '@celeriac/core'
import { sleep, systemClock } from '@celeriac/runtime'
import { logTokens } from '../limits/ack-log.ts'
import { noteHeader, type CallNote } from '../limits/call-note.ts'
import { decodeMessage, encodeTravellingNote } from '../limits/stored-call.ts'
import { parseLine } from '../limits/stores/line-text.ts'
import { copyOf } from '../worker/delivery/redelivery.ts'

/** Waits a moment for the leases of a killed worker to run out. Rejects when the holder must be alive. */
export type LeaseWait = () => Promise<void>

export function createLeaseWait(
  queue: string,
  onStart: (notice: string) => void,
  clock: Clock = systemClock,
): LeaseWait {
  const held = `a worker still holds calls of ${queue}`
  let seconds = 0
  return async () => {
    if (seconds++ === 0) onStart(`${held}; waiting up to two minutes`)
    if (seconds > 120) throw new AppError('CONFLICT_QUEUE_RESERVED', `${held}; stop it, and release again`)
    await sleep(1_000, clock)
  }
}

/** Publishes the calls in the limit store to their queue, each before it is deleted. Gives their number. */
export async function releaseLimited(
  store: TaskLineStore,
  broker: Broker,
  queue: string,
  wait: LeaseWait,
  prefix = '',
): Promise<number> {
  // Without rules no limit holds.
  const exchange = { queue, rules: {}, leaseMs: 30_000, entries: [], slots: 100, reviews: 100 }
  let sent: readonly LineClaim[] = []
  const released = new Set<string>()
  for (let pauses = 0; ;) {
    const ends = sent.map(({ id, holder }) => ({ id, holder, outcome: 'ended' as const }))
    const releases = sent.flatMap(({ line, holder }) => parseLine(line).map(({ key }) => ({ key, holder })))
    const { claims, waiting, reviewInMs } = await store.exchangeCalls({
      ...exchange,
      token: randomUUID(),
      ends,
      releases,
    })
    sent = claims
    if (claims.length === 0 && waiting === 0) {
      // A killed worker's claims do not count as waiting until they expire.
      if (reviewInMs === null) return released.size
      await wait()
      continue
    }
    // Debounced calls, and those that hold a key for their retry, wait for a time and not for a limit.
    if (claims.length === 0 && reviewInMs !== null) await store.wakeCalls([''])
    // The store notices a change of the rules only after a while.
    if (claims.length === 0 && ++pauses <= 4) await sleep(lineTiming.rulesMs, systemClock)
    else if (claims.length === 0) throw stuck(`${waiting} calls remain in the limit store`)
    if (claims.length > 0) pauses = 0
    if (claims.some(({ id }) => released.has(id))) throw stuck('a worker has stored a released call again')
    const tokens = claims.flatMap(({ note }) => (JSON.parse(note) as CallNote).token ?? [])
    // Such a holder has run already, and its retry or replacement is at the broker.
    const calls = claims.filter(({ note }) => (JSON.parse(note) as CallNote).awayUntil === undefined)
    const messages = calls.map((claim) => {
      released.add(claim.id)
      const note = encodeTravellingNote(JSON.parse(claim.note) as CallNote, claim)
      return copyOf({ ...decodeMessage(claim.message ?? ''), queue } as Delivery, { [noteHeader]: note })
    })
    const outcomes = await broker.publish(messages)
    if (outcomes.some((each) => each !== 'confirmed')) throw stuck('the broker has refused a call')
    // Their safety copies stay behind, and a later worker must not take them for lost calls.
    if (tokens.length > 0 && !(await logTokens(broker, prefix, { tokens, at: systemClock.now() })))
      throw stuck('the broker has refused the log of the released calls')
  }
}

const stuck = (problem: string): AppError =>
  new AppError('STORE_UNAVAILABLE', `${problem}; stop the queue's Celeriac workers, and release it again`)
