import { reason } from './explanation.ts'
import type { Subject, Told } from './facts.ts'
import { listed } from './wording.ts'

/** To the broker a worker with a full disk looks like no worker at all. Only its heartbeats tell the cause. */
export function withPausedWorkers(told: Told, { operator, task, facts }: Subject): Told {
  if (task.state !== 'ready' && task.state !== 'queued') return told
  const queue = facts.queueOf(operator)
  // A paused worker still takes plain tasks.
  const paused = operator.task === undefined ? (facts.pausedOn?.(queue) ?? []) : []
  const [first] = paused
  if (first === undefined) return told
  const workers = paused.map(({ name }) => name)
  const message =
    workers.length === 1
      ? `${first.name} is not accepting operators because ${first.cause}`
      : `${listed(workers)} are not accepting operators; on ${first.name} ${first.cause}`
  const why = reason('workers_paused', message, { queue, workers, cause: first.cause })
  const others = facts.depthOf(queue)?.consumers ?? facts.consumersOf(queue).length - paused.length
  if (others > 0) return { reasons: [...told.reasons, why], next: told.next }
  return {
    reasons: [why, ...told.reasons],
    next: 'fix the cause; the workers then resume automatically',
  }
}
