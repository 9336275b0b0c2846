/** Explains waits for workers that are paused, or that a retry avoids. */
import {
  connectionsOf,
  isAdminPause,
  retryPatienceMs,
  runOwnerOf,
  timesItFits,
  workerDemandOf,
} from '@celeriac/core'
import { hasConnections } from '../dispatch/placement/offers.ts'
import { reason } from './explanation.ts'
import type { Subject, Told } from './facts.ts'
import { lasting, listed } from './wording.ts'

function fits(worker: string, { operator, facts }: Subject): boolean {
  const offer = facts.offers?.of(worker)
  const connections = connectionsOf(operator, facts.run.head)
  if (offer === undefined || !hasConnections(offer, connections, runOwnerOf(facts.run))) return false
  const demand = workerDemandOf(operator)
  if (demand === undefined || facts.offers?.isDeclared(operator.executor, demand) !== true) return true
  return timesItFits(demand, offer.capacity) > 0
}

export function explainAvoidance(subject: Subject): Told | null {
  const { operator, task, facts } = subject
  const { failedOn } = task
  if (failedOn === undefined || facts.broker !== 'open') return null
  const offers = facts.offers?.serving(operator.executor) ?? []
  if (!offers.some(({ worker }) => !failedOn.includes(worker) && fits(worker, subject))) return null
  const message = `it has failed on ${listed(failedOn)}, so its retry waits for another worker`
  return {
    reasons: [reason('waits_for_other_worker', message, { workers: [...failedOn] })],
    next: `another worker has a free slot; after ${lasting(retryPatienceMs)}, any healthy worker may take it`,
  }
}

/** To the broker a worker with a full disk looks like no worker at all. Only its heartbeats tell the cause. */
export function withPausedWorkers(told: Told, subject: Subject): Told {
  const { operator, task, facts } = subject
  if (task.state !== 'ready' && task.state !== 'queued') return told
  const queue = facts.queueOf(operator)
  // Only an admin's pause stops plain tasks.
  const all = (facts.pausedOn?.(queue) ?? []).filter(
    ({ cause }) => operator.task === undefined || isAdminPause(cause),
  )
  const isUnfitting = told.reasons.some(({ code }) => code === 'fits_nowhere' || code === 'no_connection')
  const fitting = isUnfitting ? all.filter(({ name }) => fits(name, subject)) : []
  const paused = fitting.length > 0 ? fitting : all
  const [first] = paused
  if (first === undefined) return told
  const workers = paused.map(({ name }) => name)
  const message =
    workers.length === 1
      ? `${first.name} is not accepting operators because ${first.cause}`
      : `${listed(workers)} are not accepting operators; on ${first.name} ${first.cause}`
  const why = reason('workers_paused', message, { queue, workers, cause: first.cause })
  // A worker whose slots are all leased has no consumer at the broker.
  const others = Math.max(facts.depthOf(queue)?.consumers ?? 0, facts.consumersOf(queue).length - all.length)
  if (others > 0 && fitting.length === 0) return { reasons: [...told.reasons, why], next: told.next }
  return {
    reasons: [why, ...told.reasons],
    next: isAdminPause(first.cause)
      ? 'an admin ends the pause with `celeriac workers resume`'
      : 'fix the cause; the workers then resume automatically',
  }
}
