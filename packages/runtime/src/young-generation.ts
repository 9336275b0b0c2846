/**
 * Restores V8's young generation when traffic resumes.
 *
 * V8 shrinks it to 1 MiB in an idle process, and doubles it only after as many bytes have survived. Almost nothing survives
 * a prediction or a short task, so it stays small for tens of thousands of calls. A scavenge of about 1 ms then hits every
 * twentieth call, which sets the p99. At 16 MiB it hits one call in several hundred.
 *
 * `--min-semi-space-size` would do, but only works on node's own command line, and keeps the memory while idle. So this
 * module lets an array of the generation's size survive. If V8 changes its rules, the array is merely garbage.
 */
import { constants, PerformanceObserver, type PerformanceEntry } from 'node:perf_hooks'
import { getHeapSpaceStatistics } from 'node:v8'

/** Both semi-spaces together. */
const wantedBytes = 32 * 2 ** 20
/** V8 shrinks the generation again while its last ten collections include an idle period. */
const busyScavenges = 10
/** A larger generation may be forbidden by `--max-semi-space-size` or a memory limit. Four doublings reach 16 MiB, in up to three tries each. */
const mostTries = 12

/**
 * Starts watching the collections of this thread, and returns the function that stops it. It sets no timer.
 *
 * @param busyGapMs per MiB of a semi-space. Longer gaps between scavenges mean under 1 MB a second, at which V8 shrinks it again
 */
export function watchYoungGeneration(busyGapMs = 750): () => void {
  const survivors: unknown[] = []
  let lastAt = -Infinity
  let streak = 0
  const onScavenge = ({ startTime }: PerformanceEntry): void => {
    const bytes = measureYoungGeneration()
    const isBusy = startTime - lastAt < busyGapMs * Math.max(1, bytes / 2 / 2 ** 20)
    // Success resets the count, because V8's memory reducer can shrink the generation again while traffic continues.
    streak = isBusy && bytes < wantedBytes ? streak + 1 : 0
    lastAt = startTime
    survivors.length = 0
    if (streak < busyScavenges || streak >= busyScavenges + mostTries) return
    // oxlint-disable-next-line unicorn/no-new-array -- only its size matters: 8 bytes an element, one semi-space in all
    survivors.push(new Array(bytes / 2 / 8))
  }
  const observer = new PerformanceObserver((list) => list.getEntries().filter(isScavenge).forEach(onScavenge))
  observer.observe({ type: 'gc' })
  return () => observer.disconnect()
}

const isScavenge = (entry: PerformanceEntry & { readonly detail?: unknown }): boolean =>
  (entry.detail as { readonly kind?: number } | undefined)?.kind === constants.NODE_PERFORMANCE_GC_MINOR

const measureYoungGeneration = (): number =>
  getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_size ?? wantedBytes
