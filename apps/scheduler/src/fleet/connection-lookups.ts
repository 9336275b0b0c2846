import type { WorkerGroup } from '@celeriac/core'
import { listConnections } from '@celeriac/fleet'

/** Looks up the workers' connections for the checks of a submission. */
export function createConnectionLookups(
  live: () => Parameters<typeof listConnections>[0],
  groups: readonly WorkerGroup[],
) {
  // A large fleet's list of workers is shared for a while, so that submissions need not read it again.
  const byWorkers = new WeakMap<object, ReturnType<typeof listConnections>>()
  const list = (): ReturnType<typeof listConnections> => {
    const workers = live()
    const connections = byWorkers.get(workers) ?? listConnections(workers)
    byWorkers.set(workers, connections)
    return connections
  }
  return {
    listConnections: list,
    connectionNames: (): string[] => [
      ...new Set([...list().map(({ name }) => name), ...groups.flatMap(({ connections }) => connections)]),
    ],
    hasLiveWorkers: (): boolean => live().length > 0,
  }
}
