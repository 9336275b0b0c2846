import type { WorkerGroup } from '@celeriac/core'
import { listConnections } from '@celeriac/fleet'

/** Looks up the workers' connections for the checks of a submission. */
export const createConnectionLookups = (
  live: () => Parameters<typeof listConnections>[0],
  groups: readonly WorkerGroup[],
) => ({
  listConnections: () => listConnections(live()),
  connectionNames: (): string[] => [
    ...new Set([
      ...listConnections(live()).map(({ name }) => name),
      ...groups.flatMap(({ connections }) => connections),
    ]),
  ],
  hasLiveWorkers: (): boolean => live().length > 0,
})
