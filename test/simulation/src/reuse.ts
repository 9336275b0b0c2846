/** The cache and partial runs as inputs of the simulation. The real cache is in Python, so a stand-in answers here. */
import { chooseOperators, settleTasks, takenTask, type NewRun, type RunRecord } from '@celeriac/core'
import type { Execution } from './executions.ts'
import { Random } from './random.ts'
import type { Workload } from './workload.ts'

const stream = 26

/** In every tenth seed most operators ask for the cache, and each run is followed by a partial one of the same DAG. */
export function withReuse(workload: Workload, seed: number): Workload {
  if (seed % 10 !== 9) return workload
  const random = new Random(seed, stream)
  const runs = workload.runs.map((run) => {
    const operators = run.plan.operators.map((operator) =>
      random.chance(0.7) ? { ...operator, cache: true as const } : operator,
    )
    const ids = [random.pick(operators).id]
    const part = random.pick([{ from: ids }, { to: ids }, { only: ids }])
    const selection = random.chance(0.25) ? { ...part, cache: false as const } : part
    return {
      ...run,
      plan: { ...run.plan, operators },
      sequel: { afterMs: random.between(0, 20_000), selection },
    }
  })
  return { ...workload, runs }
}

/** The run that takes from `source` what that has at this moment, finished or not. */
export function sequelOf(source: RunRecord, selection: NonNullable<NewRun['selection']>): NewRun {
  const { plan, tasks, dagId, dagVersion } = source
  const settled = settleTasks(plan, chooseOperators(plan, selection), ({ ordinal }) => {
    const task = tasks[ordinal]
    return task === undefined ? null : takenTask(ordinal, task, source.id, [])
  })
  const id = `${source.id}-part`
  return { id, dagId, dagVersion, datasets: {}, idempotencyKey: id, selection, settled }
}

/** The earlier execution whose outputs this one finds in the cache. */
export function cachedExecution(execution: Execution, all: readonly Execution[]): Execution | undefined {
  const { cache } = execution.attempt
  if (cache === undefined || cache.refresh) return undefined
  const wanted = contentOf(execution, all)
  return all.find(
    (earlier) =>
      earlier.end === 'succeeded' &&
      earlier.attempt.cache !== undefined &&
      contentOf(earlier, all) === wanted,
  )
}

/** What an output holds follows from its operator and its inputs. The URI of an input ends with its execution. */
function contentOf({ attempt }: Execution, all: readonly Execution[]): string {
  const sources = Object.values(attempt.inputs)
    .flat()
    .flatMap(({ uri }) => all[Number((uri as string).split('/').at(-1))] ?? [])
  return `${attempt.operatorId}(${sources.map((source) => contentOf(source, all)).join()})`
}
