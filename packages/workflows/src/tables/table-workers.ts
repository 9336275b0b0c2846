/** Chooses and asks the worker that works on a table for a scheduler. */
import type { ArtifactLayout } from '@celeriac/artifacts'
import type { Topology } from '@celeriac/broker'
import type { TaskObject } from '@celeriac/celery'
import type { Broker } from '@celeriac/core'
import type { WorkerInfo } from '@celeriac/engine'
import { directControlOptions } from '@celeriac/fleet'
import { ControlRequests } from '@celeriac/queue'
import { systemClock, type Logger } from '@celeriac/runtime'
import { createHash } from 'node:crypto'

export interface TableWorkerDeps {
  readonly artifacts: ArtifactLayout
  readonly broker: Broker
  readonly topology: Topology
  readonly logger: Logger
  readonly workers: () => readonly WorkerInfo[]
}

/** The wait and two transits stay below the 30 s after which clients give up. */
export const waitS = 15
const transitS = 5

/** Lists the workers of the executor local. Every scheduler gets the same order, so that work on a table is done once. */
export function rankWorkers(uri: string, { workers, topology }: TableWorkerDeps): WorkerInfo[] {
  const queue = topology.executorQueue('local')
  const rank = ({ name }: WorkerInfo): string =>
    createHash('sha256')
      .update(name + uri)
      .digest('hex')
  return workers()
    .filter(({ queues }) => queues.includes(queue))
    .toSorted((a, b) => rank(a).localeCompare(rank(b)))
}

/** Another worker is asked only after a stop. Work that cannot succeed would otherwise pass between workers for ever. */
export const hasStopped = (reply: { readonly state: string; readonly code?: string } | undefined): boolean =>
  reply === undefined || reply.code === 'TASK_CANCELLED'

/** Resolves with undefined if the worker does not answer. */
export async function sendCommand(
  worker: string,
  command: string,
  given: { readonly wait_s: number; readonly [name: string]: unknown },
  { broker, topology, logger, artifacts }: TableWorkerDeps,
): Promise<unknown> {
  const requests = new ControlRequests(directControlOptions({ broker, topology, logger, clock: systemClock }))
  try {
    const sent = JSON.parse(JSON.stringify({ ...given, artifact_root: artifacts.root })) as TaskObject
    const replies = await requests.request(command, sent, {
      destination: [worker],
      timeout: given.wait_s + transitS,
    })
    return replies.get(worker)
  } finally {
    await requests.stop()
  }
}
