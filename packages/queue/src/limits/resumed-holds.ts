/**
 * The failure of a replacement frees the unique keys of its call. A retry of its failed tasks takes them again. That call
 * has left the store, so these tasks hold the keys in their records. A flow may stall, for example if only one member of a
 * chord is retried, so a key is held only while one of its tasks is in a worker's hands, and for a minute after.
 */
import { flowHeader, type TaskCall } from '@celeriac/celery'
import { z } from 'zod'
import { readReplacedCalls } from '../canvas/replaced-calls.ts'
import { parseJsonHeader } from '../json-header.ts'
import type { HasHeaders } from '../revocation/call-time.ts'
import type { KeyRecords } from './key-records.ts'
import { endRun, type KeyState, type Outcome } from './key-state.ts'
import { wasPurged } from './purge-marks.ts'
import type { StoreLink } from './store-link.ts'
import type { MergeLimit } from './task-limits.ts'

const holdsHeader = 'celeriac_holds'

/** With `isLast`, the end of this task is the end of the replaced call. */
const holdsSchema = z.array(
  z.object({ task: z.string(), key: z.string().regex(/^unique:[\w-]{1,57}$/), isLast: z.boolean() }),
)
type Hold = z.output<typeof holdsSchema>[number]

export interface ResumedEnd {
  /** No task follows this one, because it has failed or was revoked. */
  readonly isBroken: boolean
  /** It is null if the task has no result to share. */
  readonly outcome: Outcome | null
}

const ownerId = 'resumed'
const holdMs = { task: 86_400_000, gap: 60_000 }
const none: readonly Hold[] = []

export const isInFlow = ({ headers }: TaskCall): boolean => flowHeader in headers || holdsHeader in headers

export const readResumedHolds = ({ headers }: HasHeaders): readonly Hold[] =>
  parseJsonHeader(holdsSchema, headers?.[holdsHeader]) ?? none

/** Gives the header for a task that is sent in place of the one with this id and these headers. */
export function resumeHolds(old: HasHeaders): Readonly<Record<string, string>> {
  const holds = readReplacedCalls(old).flatMap(({ id, task, holds: keys }) =>
    Object.keys(keys).map((key) => ({ task, key, isLast: id === old.id })),
  )
  const all = [...readResumedHolds(old), ...holds]
  return all.length === 0 ? {} : { [holdsHeader]: JSON.stringify(all) }
}

function hold(state: KeyState, resumed: NonNullable<KeyState['resumed']>, now: number): KeyState {
  const deadline = now + (resumed.length > 0 ? holdMs.task : holdMs.gap)
  return { ...state, resumed, owner: { id: ownerId, order: 0, deadline } }
}

/** Notes that a task has arrived from a queue, or has ended. @throws what the store throws */
export async function updateResumedHolds(
  call: TaskCall,
  end: ResumedEnd | { readonly queue: string },
  records: KeyRecords,
  findPeriodMs: (task: string) => number,
): Promise<void> {
  const update = ({ task, key, isLast }: Hold): Promise<unknown> => {
    const limit: MergeLimit = { kind: 'unique', key, periodMs: findPeriodMs(task), longestMs: Infinity }
    const change = (state: KeyState, now: number): KeyState => {
      const others = (state.resumed ?? []).filter(({ id }) => id !== call.id)
      if ('queue' in end) return hold(state, [...others, { id: call.id, queue: end.queue, at: now }], now)
      if (!isLast && (!end.isBroken || others.length > 0)) return hold(state, others, now)
      const freed = { ...state, owner: null, resumed: [] }
      const run = { id: `${call.id}/0`, arrivedAt: now, order: now, isUnordered: true, startedAt: now }
      return end.outcome === null ? freed : endRun(limit, freed, { ...run, ...end.outcome }, 0, now)
    }
    return records.update(limit, (state, now) => ({ state: change(state, now) }))
  }
  await Promise.all(readResumedHolds(call).map(update))
}

/** A purged task never ends, so a call that waits for the key frees it. @throws what the store throws */
export async function freeIfPurged(
  limit: MergeLimit,
  { resumed = [] }: KeyState,
  { records, link }: { readonly records: KeyRecords; readonly link: StoreLink },
): Promise<void> {
  for (const { queue, at } of resumed)
    if (await link.call((store) => wasPurged(store, [queue], at)))
      return void (await records.update(limit, (state) => ({
        state: { ...state, owner: null, resumed: [] },
      })))
}
