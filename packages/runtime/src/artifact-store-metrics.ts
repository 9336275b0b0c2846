import { isObjectStore, readStoreId } from '@celeriac/artifacts'
import type { Clock } from '@celeriac/core'
import { CachedReading } from './cached-reading.ts'
import type { MetricsRegistry, MetricTable } from './metrics.ts'

export const artifactStoreMetricTable = {
  up: {
    type: 'gauge',
    name: 'artifact_store_up',
    help: '1 while this process can read the object store, otherwise 0. Absent if the artifacts are on a disk.',
  },
} as const satisfies MetricTable

/** The store is read for the scrape. A silent store is reported once the last answer is a minute old. */
export function reportArtifactStore(registry: MetricsRegistry, root: string, clock: Clock): void {
  const { up } = registry.register(artifactStoreMetricTable)
  if (!isObjectStore(root)) return up.remove()
  const reading = new CachedReading({
    read: () =>
      readStoreId(root).then(
        () => 1,
        () => 0,
      ),
    clock,
    freshMs: 5_000,
    waitMs: 1_000,
    staleMs: 60_000,
  })
  registry.onExpose(async () => up.set((await reading.get()) ?? 0))
}
