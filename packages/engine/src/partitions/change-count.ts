import { listenToBroadcasts } from '@celeriac/broker'
import { AppError, partitionCount, servedPartitions, type PartitionLayout } from '@celeriac/core'
import { newId, sleep } from '@celeriac/runtime'
import type { EngineDeps } from '../engine-deps.ts'
import { decodeSchedulerBeat, peerTtlMs, type SchedulerBeat } from './peers.ts'

type Installation = Pick<EngineDeps, 'store' | 'broker' | 'topology' | 'clock'>

export interface PartitionStanding {
  readonly partition: number
  /** This is null if no live scheduler lists the partition. */
  readonly owner: string | null
  readonly openRuns: number
}

/** Listens until every live scheduler must have been heard, and returns the last beat of each. */
export async function hearSchedulers({ broker, topology, clock }: Installation): Promise<SchedulerBeat[]> {
  const beats = new Map<string, SchedulerBeat>()
  let wasDeaf = false
  await listenToBroadcasts(
    broker,
    { exchange: topology.liveExchange, routingKey: '' },
    {
      queue: `${topology.liveExchange}.${newId()}`,
      onDelivery: (delivery) => {
        const beat = decodeSchedulerBeat(delivery)
        if (beat !== null) beats.set(beat.name, beat)
      },
      onState: (state) => {
        if (state === 'lost') wasDeaf = true
      },
    },
  )
  await sleep(peerTtlMs, clock)
  if (wasDeaf) throw new AppError('BROKER_UNAVAILABLE', 'the connection to the broker broke; try again')
  return [...beats.values()]
}

/**
 * Changes the number of partitions of a live installation. The change is one transaction, and the queues are made before
 * it, so an interruption leaves empty queues at most.
 */
export async function changePartitionCount(
  count: number,
  { store, broker, topology }: Omit<Installation, 'clock'>,
): Promise<PartitionLayout> {
  const layout = await store.readPartitionLayout()
  if (layout.count === count) return layout
  for (let partition = partitionCount; partition < count; partition++)
    await broker.declare(topology.partitionDeclaration(partition))
  return store.setPartitionCount(count)
}

export async function partitionStandings(
  layout: PartitionLayout,
  schedulers: readonly SchedulerBeat[],
  { store }: Pick<Installation, 'store'>,
): Promise<PartitionStanding[]> {
  const counted = await store.countRunsByPartition()
  return servedPartitions(layout).map((partition) => ({
    partition,
    owner: schedulers.find(({ partitions }) => partitions.includes(partition))?.name ?? null,
    openRuns: counted.find((each) => each.partition === partition)?.openRuns ?? 0,
  }))
}
