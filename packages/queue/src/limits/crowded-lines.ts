import type { Filing } from './line-feed.ts'

/**
 * Finds the lines whose calls would hide other keys if they stayed in the worker's prefetch until a slot is free.
 * @param heldKeys has a key once for each lease of this worker
 * @param takesTurns tells that keys take turns for slots, also where no limit stops them
 */
export function findCrowdedLines(
  waiting: readonly Filing[],
  heldKeys: Iterable<string>,
  takesTurns: boolean,
): Set<string> {
  const counts = new Map<string, number>()
  const add = (key: string): unknown => counts.set(key, (counts.get(key) ?? 0) + 1)
  for (const key of heldKeys) add(key)
  const [seen, crowded] = [new Set<string>(), new Set<string>()]
  for (const { call, place } of waiting) {
    const isStopped = call.limits.leases.some(({ key, max }) => (counts.get(key) ?? 0) >= max)
    if (isStopped || (takesTurns && seen.has(place.line))) crowded.add(place.line)
    else for (const { key } of call.limits.leases) add(key)
    seen.add(place.line)
  }
  return crowded
}
