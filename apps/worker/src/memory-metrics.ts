import type { Clock } from '@celeriac/core'
import { CachedReading, treeMemoryBytes, type MetricsRegistry, type MetricTable } from '@celeriac/runtime'
import { totalmem } from 'node:os'

export const memoryMetricTable = {
  used: {
    type: 'gauge',
    name: 'worker_memory_bytes',
    help: 'Memory of the worker and all its descendant processes. Shared pages count once on Linux, and for each process on macOS. On Windows, only the worker counts.',
  },
  limit: {
    type: 'gauge',
    name: 'worker_memory_limit_bytes',
    help: 'Memory limit of the container or systemd unit of the worker, else the memory of its machine.',
  },
} as const satisfies MetricTable

export function reportMemory(registry: MetricsRegistry, clock: Clock): void {
  const { used, limit } = registry.register(memoryMetricTable)
  const reading = new CachedReading({
    read: () => treeMemoryBytes(process.pid),
    clock,
    freshMs: 5_000,
    waitMs: 1_000,
    staleMs: 120_000,
  })
  registry.onExpose(async () => {
    const bytes = await reading.get()
    if (bytes === null) used.remove()
    else used.set(bytes)
    // Without a limit Node answers with nothing, 0 or 2⁶⁴, depending on its version.
    limit.set(Math.min(totalmem(), process.constrainedMemory() || Infinity))
  })
}
