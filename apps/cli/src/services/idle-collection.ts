import { messageOf, type Clock } from '@celeriac/core'
import type { Logger, Service } from '@celeriac/runtime'

const quietMs = 5_000
/** A platform that has just started spends a few percent of a core on polls and on compiling them. */
const busyMs = quietMs / 10

/**
 * Returns the start's garbage to the system, once, after the first quiet period. The start grows V8's young generation to
 * 32 MiB, and an idle process collects too rarely to shrink it soon. The collection blocks, so it waits while there is work.
 */
export function idleCollectionService(
  clock: Clock,
  logger: Logger,
  { cpuMs, collect } = { cpuMs: measureCpuMs, collect: collectAll },
): Service {
  let cancel: (() => void) | undefined
  // Node.js was built or started without the inspector. V8 shrinks the heap later.
  const report = (error: unknown): void =>
    logger.info({ reason: messageOf(error) }, 'the memory of the start was not released early')
  const watch = (): void => {
    const before = cpuMs()
    cancel = clock.after(quietMs, () => (cpuMs() - before > busyMs ? watch() : void collect().catch(report)))
  }
  return { name: 'idle-collection', start: async () => watch(), stop: async () => cancel?.() }
}

function measureCpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}

/** Unlike `gc()`, this also shrinks the heap. A session within the process opens no port. */
async function collectAll(): Promise<void> {
  const { Session } = await import('node:inspector/promises')
  const session = new Session()
  session.connect()
  await session.post('HeapProfiler.collectGarbage').finally(() => setImmediate(() => session.disconnect()))
}
