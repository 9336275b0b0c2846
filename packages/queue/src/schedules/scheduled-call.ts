import { callHeader, planApply, writeIdentity } from '@celeriac/celery'
import { AppError, type Instant } from '@celeriac/core'
import { derivedId, isoOf } from '@celeriac/runtime'
import { dueHeader } from '../failures/failure-headers.ts'
import { signature } from '../canvas/signature.ts'
import type { Destinations } from '../destinations.ts'
import type { WorkerNode } from '../worker/node/worker-node.ts'
import type { TaskApp } from '../worker/plain/app/task-app.ts'

export interface ScheduledCallDeps extends WorkerNode {
  readonly app: TaskApp
  readonly destinations: Destinations
}

interface Firing {
  readonly key: string
  readonly task: string
  readonly dueAt: Instant
  /** An earlier publication of this due time may have reached the broker. */
  readonly isResent: boolean
}

/** Makes the worker check whether the first call of this due time has ended. */
export const resentHeader = 'celeriac_resent'
const idNamespace = '6f1d5c0e-8a47-4b39-9d52-3c7e0b6a41f8'

export const identifyFiring = (key: string, dueAt: Instant): string =>
  derivedId(`${key} ${dueAt}`, idNamespace)

/**
 * Publishes the call of one due time. Its id and time are the same whichever worker sends it.
 * @throws AppError BROKER_UNROUTABLE, BROKER_UNAVAILABLE
 */
export async function publishScheduledCall(
  { key, task, dueAt, isResent }: Firing,
  { app, destinations, publisher, clock }: ScheduledCallDeps,
): Promise<void> {
  const newId = (): string => identifyFiring(key, dueAt)
  const [step] = planApply(
    signature(task, [], {}).toJSON(),
    {},
    { newId, replyTo: null, current: null },
  ).steps
  if (step?.kind !== 'publish') throw new TypeError('the call of one task is one publication')
  const headers = {
    [dueHeader]: isoOf(dueAt),
    [callHeader]: writeIdentity({ time: dueAt }),
    ...(isResent && { [resentHeader]: true }),
  }
  const message = app.messageOf({ ...step, call: { ...step.call, headers } }, clock.now())
  let outcome = await publisher.send(message)
  if (outcome === 'unroutable' && (await destinations.createQueuesFor(message)))
    outcome = await publisher.send(message)
  if (outcome === 'unroutable')
    throw new AppError('BROKER_UNROUTABLE', "the call reaches no queue; check the task's route")
  if (outcome !== 'confirmed')
    throw new AppError('BROKER_UNAVAILABLE', 'the broker did not confirm the call', { details: { outcome } })
}
