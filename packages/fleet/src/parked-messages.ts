import { parkedMessageView, replayHeld, type ReplayedMessage } from '@celeriac/broker'
import {
  maxParkedAtOnce,
  type ParkedListView,
  type ParkedReplayView,
  type ReplayParkedBody,
} from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import type { Fleet } from './fleet.ts'
import { loadRecordedArguments, type Reader } from './recorded-arguments.ts'

/** @throws AppError BROKER_UNAVAILABLE */
export async function listParked(limit: number, reader: Reader, fleet: Fleet): Promise<ParkedListView> {
  const sites = fleet.sites.filter((site) => site.role === 'engine' || fleet.reachableSites.includes(site))
  const lists = await Promise.all(
    sites.map(({ role, parked }) =>
      parked.hold(limit, async (held, total) => ({
        total,
        messages: held.map(({ message }) => ({ ...parkedMessageView(message), broker: role })),
      })),
    ),
  )
  const messages = lists.flatMap((list) => list.messages)
  const ids = messages.flatMap(({ attempt_id: id }) => id ?? [])
  const argumentsOf = await loadRecordedArguments(ids, reader, fleet)
  return {
    items: messages
      .map((message) => ({
        ...message,
        ...argumentsOf(message.attempt_id),
        // A parser's error may quote the body.
        ...(reader.hiddenQueues?.includes(message.queue) && {
          problem: 'only its private team may read the details',
        }),
      }))
      .toSorted((a, b) => (a.parked_at ?? '').localeCompare(b.parked_at ?? '')),
    total: lists.reduce((sum, { total }) => sum + total, 0),
    complete: sites.length === fleet.sites.length,
  }
}

/**
 * A message is removed only after the broker has confirmed its copy, so a crash can duplicate it but not lose it.
 * @throws AppError BROKER_UNAVAILABLE
 */
export async function replayParked({ ids }: ReplayParkedBody, fleet: Fleet): Promise<ParkedReplayView> {
  const items: ReplayedMessage[] = []
  let unseen = 0
  let complete = fleet.reachableSites.length === fleet.sites.length
  for (const { parked } of fleet.reachableSites) {
    try {
      await parked.hold(maxParkedAtOnce, async (held, total) => {
        const outcomes = await replayHeld(held, ids ?? 'all')
        items.push(...outcomes.filter(({ outcome }) => outcome !== 'not_found'))
        unseen += total - held.length
      })
    } catch (error) {
      // Messages that were sent back must reach the answer and the audit log.
      if (items.length === 0) throw error
      complete = false
    }
  }
  if (items.length === 0 && !complete)
    throw new AppError('BROKER_UNAVAILABLE', 'a broker is unreachable; nothing was replayed')
  const found = new Set(items.map(({ id }) => id))
  for (const id of new Set(ids)) if (!found.has(id)) items.push({ id, queue: '', outcome: 'not_found' })
  return { items, replayed: countReplayed(items), unseen, complete }
}

const countReplayed = (messages: readonly ReplayedMessage[]): number =>
  messages.filter(({ outcome }) => outcome === 'replayed').length
