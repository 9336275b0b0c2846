/** A purge leaves its time in the store, so that a unique call can tell that its replacement will never end. */
import type { TaskLimitStore } from '@celeriac/core'
import { digest } from './declared-limits.ts'

/** A replacement that never ends must not block its key for ever. */
export const longestHoldMs = 86_400_000

const toKey = (queue: string): string => `purged:${digest(queue).slice(0, 32)}`

/** If the swap fails, another purge has just written its own time. */
export async function notePurge(store: TaskLimitStore, queue: string): Promise<void> {
  const { version: expected, now } = await store.readRecord(toKey(queue))
  await store.swapRecord({ key: toKey(queue), expected, value: String(now), keepMs: longestHoldMs })
}

export async function wasPurged(
  store: TaskLimitStore,
  queues: readonly string[],
  since: number,
): Promise<boolean> {
  const marks = await Promise.all(queues.map((queue) => store.readRecord(toKey(queue))))
  return marks.some(({ value }) => Number(value) > since)
}
