import { chooseGroup, defaultTeam, workerDemandOf, type Instant, type UnplacedWork } from '@celeriac/core'
import { queueKey, type Offers } from '../dispatch/placement/offers.ts'
import { toAttempt, type DispatchDeps, type ReadyAttempt } from '../dispatch/ready-attempt.ts'
import { describeClass } from './count-demand.ts'

const freshMs = 5_000
/** A worker may be restarting, or an autoscaler may need a new machine for it. */
const patienceMs = { usual: 10_000, autoscaled: 600_000 }
/** The groups travel in the scheduler's beat and become labels, so their number is bounded. */
const mostGroups = 50

type Sources = Pick<DispatchDeps, 'cache' | 'clock' | 'workers' | 'workerGroups'> & {
  readonly offers: Offers
}

export interface WaitSummary {
  readonly longestMsByTeam: ReadonlyMap<string, number>
  readonly unplaced: readonly UnplacedWork[]
}

/** Sums up the groups of one DAG and need. The oldest operator stands for its group, and its group comes first. */
export function mergeUnplaced(parts: readonly UnplacedWork[]): UnplacedWork[] {
  const groups = new Map<string, UnplacedWork>()
  for (const part of parts.toSorted((a, b) => a.since - b.since)) {
    const key = JSON.stringify([part.team, part.dag, part.executor, part.needs])
    const known = groups.get(key)
    groups.set(key, known === undefined ? part : { ...known, count: known.count + part.count })
  }
  return [...groups.values()]
}

/** Surveys the operators in memory that wait for a worker. Pools may hold them, so placement does not see them all. */
export class WaitingWork {
  readonly #sources: Sources
  #latest: (WaitSummary & { readonly at: Instant }) | null = null

  constructor(sources: Sources) {
    this.#sources = sources
  }

  summarize(): WaitSummary {
    const now = this.#sources.clock.now()
    if (this.#latest === null || Math.abs(now - this.#latest.at) >= freshMs)
      this.#latest = { ...this.#survey(now), at: now }
    return this.#latest
  }

  #survey(now: Instant): WaitSummary {
    const { cache, workers } = this.#sources
    const longestMsByTeam = new Map<string, number>()
    const patienceByKey = new Map<string, number>()
    const groups = new Map<string, UnplacedWork>()
    for (const { run } of cache.all())
      for (const task of run.tasks) {
        const { state, readyAt: since } = task
        if (since === null || (state !== 'ready' && state !== 'queued')) continue
        const { team = defaultTeam, dag = '' } = run.owner ?? {}
        longestMsByTeam.set(team, Math.max(now - since, longestMsByTeam.get(team) ?? 0))
        if (state !== 'ready' || now - since < patienceMs.usual || workers?.isListening === false) continue
        const attempt = toAttempt(run, task)
        if (attempt === null) continue
        const { executor, operator, connections, runId } = attempt
        const resources = workerDemandOf(operator)
        if (resources === undefined && connections.length === 0) continue
        const key = queueKey(attempt)
        const limitMs = patienceByKey.get(key) ?? this.#choosePatience(attempt)
        patienceByKey.set(key, limitMs)
        if (now - since < limitMs) continue
        const known = groups.get(key + dag)
        const needs = known?.needs ?? describeClass({ executor, resources, connections })
        const own = { team, dag, executor, needs, since, runId, operatorId: operator.id }
        const oldest = known !== undefined && known.since <= since ? known : own
        groups.set(key + dag, { ...oldest, count: (known?.count ?? 0) + 1 })
      }
    return { longestMsByTeam, unplaced: mergeUnplaced([...groups.values()]).slice(0, mostGroups) }
  }

  /** An attempt that fits a live worker may wait for it without limit. */
  #choosePatience(attempt: ReadyAttempt): number {
    const { offers, workerGroups = [] } = this.#sources
    if (offers.resourceClassOf(attempt)?.slots !== 0) return Infinity
    const group = chooseGroup({ ...attempt, resources: workerDemandOf(attempt.operator) }, workerGroups)
    return group === null ? patienceMs.usual : patienceMs.autoscaled
  }
}
