/**
 * A replacement must be stored for as long as a call that it covers can arrive. A sweep notes when the broker's delayed
 * calls will all be due. Well after that time, the first sweep that finds the queues empty deletes the replacements that are
 * older than the note.
 */
import { delayedDeliveryTopology } from '@celeriac/broker'
import type { Broker, Instant } from '@celeriac/core'
import { pauseMarker } from '../control/queue-handle.ts'
import type { RevocationStore } from '../result/result-backend.ts'

/** A call that is due gets this long to pass through its queue. */
const backlogMs = 14 * 86_400_000
/** The note is stored as two entries, because the store keeps the later of two times when sweeps compete. */
const [notedId, dueId] = ['celeriac.sweep.noted', 'celeriac.sweep.due']

export async function sweepReplacements(
  store: RevocationStore,
  broker: Broker,
  prefix: string,
  now: Instant,
  queues: readonly string[],
): Promise<void> {
  if (store.remove === undefined) return
  // They are read in the reverse order of writing, so that a new note never meets an old due time.
  const noted = await store.find(notedId)
  const due = await store.find(dueId)
  if (due !== null && now < due.at) return
  if (due !== null && (await mayHoldCalls(broker, prefix, queues))) return
  const delayMs = await findLongestDelayMs(broker, prefix)
  if (delayMs === undefined) return
  if (noted !== null && due !== null)
    for await (const page of store.pages()) {
      const spent = page.filter(({ isReplaced, at }) => isReplaced && at < noted.at)
      if (spent.length > 0) await store.remove(spent)
    }
  await store.add([{ id: dueId, at: now + delayMs + backlogMs, isReplaced: true }])
  await store.add([{ id: notedId, at: now, isReplaced: true }])
}

/** The calls of a paused queue may wait in the limit store. */
async function mayHoldCalls(broker: Broker, prefix: string, queues: readonly string[]): Promise<boolean> {
  const markers = queues.map((queue) => pauseMarker(queue, prefix))
  const depths = await broker.depths([...queues, ...markers])
  return depths.some(
    ({ queue, messages, isUnreachable }) => messages > 0 || isUnreachable || markers.includes(queue),
  )
}

/** A message in a delay level waits there and in the lower levels, which together take less than that level again. */
async function findLongestDelayMs(broker: Broker, prefix: string): Promise<number | undefined> {
  if (broker.canDelay === true) return broker.findLongestDelayMs?.()
  const { queues = [] } = delayedDeliveryTopology({ prefix })
  const depths = await broker.depths(queues.map(({ name }) => name))
  const used = new Set(depths.filter(({ messages }) => messages > 0).map(({ queue }) => queue))
  return (
    2 * Math.max(0, ...queues.filter(({ name }) => used.has(name)).map((level) => level.messageTtlMs ?? 0))
  )
}
