import type { Topology } from '@celeriac/broker'
import type { Broker, Store } from '@celeriac/core'
import { runMessage } from '@celeriac/engine'
import type { Logger } from '@celeriac/runtime'

interface AnnounceDeps {
  readonly store: Pick<Store, 'findRunHead'>
  readonly broker: Broker
  readonly topology: Topology
  readonly logger: Logger
}

/**
 * Tells the engine of a run that is stored. It only saves time: the run's row is its own outbox, found by the owner of
 * the partition within a second, so a publish that fails is nobody's business. A partition that is not given is looked up.
 */
export function announceRun(runId: string, deps: AnnounceDeps, partition?: number): void {
  announce(runId, deps, partition).catch((error: unknown) =>
    deps.logger.warn({ run_id: runId, err: error }, 'run was not announced'),
  )
}

async function announce(runId: string, deps: AnnounceDeps, known: number | undefined): Promise<void> {
  const { store, broker, topology, logger } = deps
  const partition = known ?? (await store.findRunHead(runId))?.partition
  if (partition === undefined) return
  const [outcome] = await broker.publish([
    runMessage({ event: 'run.created', run_id: runId }, partition, topology),
  ])
  if (outcome !== 'confirmed') logger.warn({ run_id: runId, outcome }, 'run was not announced')
}
