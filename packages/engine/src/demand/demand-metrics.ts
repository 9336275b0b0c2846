import { chooseGroup, type WorkerGroup } from '@celeriac/core'
import type { MetricsRegistry, MetricTable } from '@celeriac/runtime'
import { describeClass, unrestricted, type ClassDemand } from './count-demand.ts'
import type { WaitSummary } from './waiting-work.ts'

/**
 * Demand is labelled by partition, because two schedulers may both report one during a takeover. A partition that nobody
 * has loaded is absent instead of 0, so that an autoscaler can tell "unknown" from "idle".
 */
export const demandMetricTable = {
  operators: {
    type: 'gauge',
    name: 'operator_demand',
    help: 'Operators that run or wait for a worker, excluding those beyond the limit of their pool. Only the owner reports a partition: take the max over schedulers, then sum.',
    labels: { partition: 'open', executor: 'open', resource_class: 'open', state: ['waiting', 'running'] },
  },
  workers: {
    type: 'gauge',
    name: 'worker_demand',
    help: 'Workers that a group of CELERIAC_WORKER_GROUPS needs for its running and waiting operators. Only the owner reports a partition: take the max over schedulers, then sum.',
    labels: { partition: 'open', group: 'open' },
  },
  unplaced: {
    type: 'gauge',
    name: 'operators_without_worker',
    help: 'Ready operators of this scheduler whose resources, labels or connections no live worker offers. Absent if there are none.',
    labels: { team: 'open', executor: 'open', needs: 'open' },
  },
  teamWait: {
    type: 'gauge',
    name: 'team_oldest_waiting_seconds',
    help: "How long a team's oldest ready or queued operator on this scheduler has waited. Absent if none waits.",
    labels: { team: 'open' },
  },
} as const satisfies MetricTable

/** Documents choose their resources freely, so further classes share the label `other`. */
const maxResourceClasses = 50

export interface DemandSources {
  readonly engine: {
    readonly loadedPartitions: readonly number[]
    countDemand(): readonly ClassDemand[]
    summarizeWaits?(): WaitSummary
  }
  readonly executors: readonly string[]
  readonly groups: readonly WorkerGroup[]
}

/** Sets the gauges at each scrape. */
export function reportDemand(registry: MetricsRegistry, { engine, executors, groups }: DemandSources): void {
  const { operators, workers, unplaced, teamWait } = registry.register(demandMetricTable)
  registry.onExpose(() => {
    for (const gauge of [operators, workers, unplaced, teamWait]) gauge.reset()
    const waits = engine.summarizeWaits?.()
    for (const { team, executor, needs, count } of waits?.unplaced ?? [])
      unplaced.inc({ team, executor, needs }, count)
    for (const [team, waitedMs] of waits?.longestMsByTeam ?? []) teamWait.set({ team }, waitedMs / 1_000)
    const loaded = new Set(engine.loadedPartitions)
    for (const partition of loaded) {
      for (const { name: group } of groups) workers.set({ partition, group }, 0)
      for (const executor of executors)
        for (const state of demandMetricTable.operators.labels.state)
          operators.set({ partition, executor, resource_class: unrestricted, state }, 0)
    }
    const named = new Set([unrestricted])
    for (const demand of engine.countDemand()) {
      const { partition, executor, waiting, running } = demand
      if (!loaded.has(partition)) continue
      const name = describeClass(demand)
      if (named.size < maxResourceClasses) named.add(name)
      const labels = { partition, executor, resource_class: named.has(name) ? name : 'other' }
      operators.inc({ ...labels, state: 'waiting' }, waiting)
      operators.inc({ ...labels, state: 'running' }, running)
      const choice = chooseGroup(demand, groups)
      if (choice !== null)
        workers.inc({ partition, group: choice.group.name }, (waiting + running) / choice.perWorker)
    }
  })
}
