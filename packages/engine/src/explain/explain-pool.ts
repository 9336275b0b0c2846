import { poolNameOf, priorityOf, sumOf, type ExecutorUsage, type PoolUsage } from '@celeriac/core'
import { shownShare } from '../dispatch/pools/views.ts'
import { reason, type Reason } from './explanation.ts'
import type { Subject, Told } from './facts.ts'
import { counted, listed } from './wording.ts'

/** Says why a ready operator is held back, or returns null if nothing waits in its pool. */
export function explainPool(subject: Subject): Told | null {
  const { operator, facts } = subject
  const pool = poolNameOf(facts.run, operator)
  const isOwn = (usage: PoolUsage): boolean => usage.pool.name === pool
  const all = facts.pools ?? []
  const onExecutor = all.find(({ executor }) => executor === operator.executor)
  const own = onExecutor?.pools.find(isOwn)
  if (facts.broker !== 'open' || onExecutor === undefined || own === undefined || own.waiting === 0)
    return null
  const order = orderInPool(subject, own)
  const limit = own.pool.maxRunning
  const running = sumOf(all, ({ pools }) => pools.find(isOwn)?.running ?? 0)
  if (limit !== null && running >= limit) {
    const state =
      limit === 0
        ? 'is paused: its max_running is 0'
        : `is at its limit: ${counted(running, 'operator')} in flight, and max_running is ${limit}`
    return {
      reasons: [reason('pool_limit', `its pool ${pool} ${state}`, { pool, running, limit }), order],
      next: `${limit === 0 ? '' : 'an operator in the pool finishes, or '}an admin raises the limit: celeriac pools set ${pool} --max-running N`,
    }
  }
  const { executor, slots } = onExecutor
  if (slots > 0)
    return {
      reasons: [shareOfPool(onExecutor, own), order],
      next: 'other operators finish; more workers or a higher weight would shorten the wait',
    }
  const sent = sumOf(onExecutor.pools, (usage) => usage.running)
  const message = `no worker reports slots for the executor ${executor}; it is held in the pool ${pool}, behind ${counted(sent, 'operator')} in the queue`
  return {
    reasons: [reason('pool_without_slots', message, { pool, executor, sent }), order],
    next: `start a worker for the executor ${executor}`,
  }
}

function shareOfPool({ executor, slots, pools }: ExecutorUsage, own: PoolUsage): Reason {
  const { name, weight, minShare } = own.pool
  const share = shownShare(own.share)
  const others = pools
    .filter((other) => other !== own)
    .map(({ pool, running }) => `${pool.name} has ${running} at weight ${pool.weight}`)
  return reason(
    'pool_share',
    `it is waiting for a slot: its pool ${name} (weight ${weight}, min share ${minShare}) is entitled to ${share} of ${counted(slots, 'slot')} of the executor ${executor} and has ${counted(own.running, 'operator')} in flight${others.length === 0 ? '' : `; ${listed(others)}`}`,
    { pool: name, executor, weight, min_share: minShare, share, slots, running: own.running },
  )
}

function orderInPool({ operator, facts }: Subject, { pool, waiting, teams }: PoolUsage): Reason {
  const priority = priorityOf(facts.run, operator)
  const first = pool.mode === 'fifo' ? 'the oldest run' : 'the run with the fewest operators in flight'
  const loads = teams?.pools.map((team) => `${team.pool.name} has ${team.running} in flight`)
  const turns = loads === undefined ? '' : ` within each team; the teams take turns (${listed(loads)})`
  return reason(
    'pool_order',
    `the pool is holding ${counted(waiting, 'operator')} and serves ${first} first${turns}; this one has a head start of ${priority} s`,
    { pool: pool.name, mode: pool.mode, waiting, priority },
  )
}
