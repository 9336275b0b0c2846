import { isInFlightTaskState, poolModes, type Pool } from '@celeriac/core'
import type { Execution } from './executions.ts'
import { Random } from './random.ts'
import type { Workload } from './workload.ts'
import type { World } from './world.ts'

const names = ['day', 'night']
/** The engine frees a place when it gives an attempt up, and the database shows that within this time. */
const commitMs = 200

/** Every ninth seed has pools. The others cover installations that use none. */
const hasPools = (seed: number): boolean => seed % 9 === 0

export function drawPools(seed: number): ReadonlyMap<string, Pool> {
  const random = new Random(seed, 23)
  const draw = (name: string): Pool => ({
    name,
    weight: random.pick([1, 3]),
    minShare: random.below(2),
    mode: random.pick(poolModes),
    maxRunning: random.pick([null, 1, 1, 2]),
  })
  return new Map(hasPools(seed) ? names.map((name) => [name, draw(name)]) : [])
}

export function intoPools(workload: Workload, seed: number): Workload {
  if (!hasPools(seed)) return workload
  const random = new Random(seed, 24)
  // More runs arrive together once the partitions are spread, so that several schedulers want the same places.
  const late = workload.runs
    .slice(0, 1)
    .map((run) => ({ ...run, atMs: 8_000, cancelAtMs: null, rerun: null }))
  const runs = [...workload.runs, ...late, ...late, ...late].map((run) => ({
    ...run,
    plan: { ...run.plan, pool: random.pick(names), priority: random.pick([0, 0, 5]) },
  }))
  return { ...workload, runs }
}

/** Is called when an execution begins. It judges by the executors and the rows, not by what schedulers count. */
export function watchPoolLimits({ pools, weather, database, executions, loop, watch }: World): void {
  if (weather.faultyMs > 0) return
  const runOf = ({ attempt }: Execution) => database.runs.get(attempt.runId)
  // A child run takes the pool of the operator that started it.
  const poolOf = (execution: Execution) => runOf(execution)?.head.pool ?? runOf(execution)?.dag.plan.pool
  const isWanted = (execution: Execution): boolean =>
    runOf(execution)?.tasks.some(
      ({ attemptId, state }) => attemptId === execution.attempt.attemptId && isInFlightTaskState(state),
    ) === true
  for (const { name, maxRunning } of pools.values()) {
    const together = executions.running().filter((execution) => poolOf(execution) === name)
    if (maxRunning === null || together.length <= maxRunning) continue
    loop.after(commitMs, null, 'limit of a pool', () => {
      const { length } = together.filter(isWanted)
      if (length > maxRunning)
        watch.fail('pool_limits', `${length} operators of ${name} run, and its limit is ${maxRunning}`)
    })
  }
}
