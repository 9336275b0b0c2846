import type { PurgeQueueBody, QueueCountsView, QueuePauseView } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import type { QueueHandle } from '@celeriac/queue'
import type { Fleet } from './fleet.ts'
import { classifyQueue, createHandle, listQueues } from './queues.ts'

/** Only a listed queue is found, so that the queues of other programs on the same broker are out of reach. */
async function findHandle({ queue, broker }: PurgeQueueBody, fleet: Fleet): Promise<QueueHandle> {
  if (classifyQueue(queue, fleet.deps.topology) !== 'tasks')
    throw new AppError('CONFLICT_QUEUE_RESERVED', 'only queues of plain tasks can be counted and paused')
  const site = fleet.sites.find(({ role }) => role === broker)
  const { items, brokers } = await listQueues(fleet)
  if (brokers.some((each) => each.broker === broker && !each.reachable))
    throw new AppError('BROKER_UNAVAILABLE', 'the broker is unreachable')
  if (site === undefined || !items.some((each) => each.queue === queue && each.broker === broker))
    throw new AppError('NOT_FOUND_QUEUE', 'this broker has no such queue; `celeriac queues` shows the names')
  return createHandle(queue, site, fleet)
}

/** @throws AppError CONFLICT_QUEUE_RESERVED, NOT_FOUND_QUEUE, BROKER_UNAVAILABLE */
export async function countQueue(target: PurgeQueueBody, fleet: Fleet): Promise<QueueCountsView> {
  const { isPaused, ...counts } = await (await findHandle(target, fleet)).counts()
  return { ...target, ...counts, is_paused: isPaused }
}

/** @throws AppError CONFLICT_QUEUE_RESERVED, NOT_FOUND_QUEUE, BROKER_UNAVAILABLE */
export async function setQueuePaused(
  target: PurgeQueueBody,
  isPaused: boolean,
  fleet: Fleet,
): Promise<QueuePauseView> {
  const handle = await findHandle(target, fleet)
  await (isPaused ? handle.pause() : handle.resume())
  return { ...target, is_paused: isPaused }
}
