import { decodeJson, encodeJson, isEngineMessage, engineMessageType } from '@celeriac/contracts'
import {
  isAppError,
  partitionCount,
  type Delivery,
  type Instant,
  type OutgoingMessage,
  type UnplacedWork,
} from '@celeriac/core'
import { z } from 'zod'

const beatSchema = z.object({
  event: z.literal('scheduler.beat'),
  name: z.string().min(1),
  partitions: z.array(z.number().int().nonnegative()),
  partition_count: z.number().int().positive().optional(),
  unplaced: z
    .array(
      z.object({
        team: z.string(),
        dag: z.string(),
        executor: z.string(),
        needs: z.string(),
        count: z.number(),
        since: z.number(),
        runId: z.string(),
        operatorId: z.string(),
      }),
    )
    .optional(),
})

/** What a scheduler tells its peers once a second. */
export interface SchedulerBeat {
  readonly name: string
  readonly partitions: readonly number[]
  /** The number of partitions that it follows. Releases with a fixed number leave it out. */
  readonly partition_count?: number | undefined
  /** Its work that fits no live worker, so that every scheduler can list it. */
  readonly unplaced?: readonly UnplacedWork[] | undefined
}

/** A peer that was not heard of for this long counts as gone. */
export const peerTtlMs = 4_000

export const encodeSchedulerBeat = (exchange: string, beat: SchedulerBeat): OutgoingMessage => ({
  exchange,
  routingKey: '',
  mandatory: false,
  contentType: 'application/json',
  contentEncoding: 'utf-8',
  type: engineMessageType,
  body: encodeJson({ event: 'scheduler.beat', ...beat }),
})

/** Returns null for the other messages of the live exchange. */
export function decodeSchedulerBeat(delivery: Delivery): SchedulerBeat | null {
  if (!isEngineMessage(delivery)) return null
  try {
    const parsed = beatSchema.safeParse(decodeJson(delivery.body))
    return parsed.success ? parsed.data : null
  } catch (error) {
    // A broadcast that cannot be read is meant for somebody else, and nothing waits for an answer.
    if (isAppError(error)) return null
    throw error
  }
}

/** Knows the other live schedulers by their beats. */
export class SchedulerPeers {
  readonly #self: string
  readonly #seen = new Map<string, SchedulerBeat & { at: Instant }>()

  constructor(self: string) {
    this.#self = self
  }

  seen(beat: SchedulerBeat, now: Instant): void {
    if (beat.name !== this.#self) this.#seen.set(beat.name, { ...beat, at: now })
  }

  listBeats(now: Instant): SchedulerBeat[] {
    return [...this.#seen.values()].filter(({ at }) => now - at <= peerTtlMs)
  }

  /** Returns how many of the counted partitions each live peer owns. */
  live(now: Instant, isCounted: (partition: number) => boolean = () => true): number[] {
    for (const [name, { at }] of this.#seen) if (now - at > peerTtlMs) this.#seen.delete(name)
    return [...this.#seen.values()].map(({ partitions }) => partitions.filter(isCounted).length)
  }

  /** Names the live peer whose last beat listed the partition, or returns null. */
  ownerOf(partition: number, now: Instant, heardWithinMs = peerTtlMs): string | null {
    for (const [name, { partitions, at }] of this.#seen)
      if (now - at <= heardWithinMs && partitions.includes(partition)) return name
    return null
  }
}

/**
 * Chooses a partition to give up, but only while this scheduler owns more than an even share and a peer owns less. That
 * way the spread settles and nothing is passed to and fro.
 */
export function surplusPartition(
  owned: readonly number[],
  peers: readonly number[],
  count = partitionCount,
): number | null {
  const schedulers = peers.length + 1
  const most = Math.ceil(count / schedulers)
  const least = Math.floor(count / schedulers)
  const hasRoom = peers.some((count) => count < least)
  if (owned.length <= most && !(owned.length > least && hasRoom)) return null
  return hasRoom || peers.some((count) => count < most) ? (owned.at(-1) ?? null) : null
}
