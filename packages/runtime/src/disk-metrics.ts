import { CachedReading } from './cached-reading.ts'
import { freeBytesAt, type DiskGuard } from './disk-guard.ts'
import type { MetricsRegistry, MetricTable } from './metrics.ts'

export const diskMetricTable = {
  free: {
    type: 'gauge',
    name: 'disk_free_bytes',
    help: 'Free space on the artifact disk, as this process sees it. Absent while it cannot be read.',
  },
  minFree: {
    type: 'gauge',
    name: 'disk_min_free_bytes',
    help: 'Free space below which the disk is considered full (CELERIAC_MIN_FREE_DISK).',
  },
  full: {
    type: 'gauge',
    name: 'disk_full',
    help: '1 while this process refuses work because the disk is full, otherwise 0.',
  },
} as const satisfies MetricTable

/** The free space is read for the scrape, because a guard without a minimum reads nothing. */
export function reportDisk(registry: MetricsRegistry, guard: DiskGuard): void {
  const { path, minFreeBytes, clock, readFree = freeBytesAt } = guard.options
  const { free, minFree, full } = registry.register(diskMetricTable)
  const reading = new CachedReading({
    read: () => readFree(path),
    clock,
    freshMs: 2_000,
    waitMs: 1_000,
    staleMs: 60_000,
  })
  minFree.set(minFreeBytes)
  registry.onExpose(async () => {
    const bytes = await reading.get()
    if (bytes === null) free.remove()
    else free.set(bytes)
    full.set(Number(guard.state.isFull))
  })
}
