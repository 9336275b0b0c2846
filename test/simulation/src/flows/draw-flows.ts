/** Turns the plain DAGs of a workload into workflows that wait, fan out, call other DAGs and clean up. */
import type { DagPlan, JsonValue, Placeholder, PlanOperator, PlanWait, Template } from '@celeriac/core'
import { Random } from '../random.ts'
import { epochMs } from '../sim-process.ts'
import { drawPlans, type PlannedRun, type Workload } from '../workload.ts'

/** One seed in four. No seed that is known to find an older planted bug has these remainders. */
export const hasFlows = (seed: number): boolean => [0, 2, 8].includes(seed % 12)

/** Half of those seeds also have schedules that follow events. */
export const hasEventStarts = (seed: number): boolean => hasFlows(seed) && seed % 24 < 12

/** In one of five, schedulers have room for so few tasks that parents fill it while they wait for their children. */
export const hasLittleMemory = (seed: number): boolean => hasFlows(seed) && seed % 5 === 0

/** The DAGs that events start. */
export const followerDags = ['follower-1', 'follower-2'] as const
/** The DAGs that `run` operators call. Each may call the next one. */
const childDags = ['child', 'grandchild']
export const pollAlgorithm = 'algo_local_wait_file'

export function withFlows(workload: Workload, seed: number): Workload {
  if (!hasFlows(seed)) return workload
  const random = new Random(seed, 41)
  const plans = drawPlans(seed, childDags.length + 1)
  const dags = new Map(
    childDags.map((name, depth) => [name, intoFlow(plans[depth] ?? { operators: [] }, depth + 1, random)]),
  )
  for (const name of followerDags) dags.set(name, plans.at(-1) ?? { operators: [] })
  const runs = workload.runs.map((run): PlannedRun => {
    const plan = intoFlow(random.chance(0.4) ? withCleanup(run.plan) : run.plan, 0, random)
    const ids = plan.operators.flatMap(({ id, forEach }) => (forEach ? [id, id, `${id}.1`] : [id]))
    const from = random.chance(0.5) ? 'failed' : random.pick(ids)
    const cancelAtMs = random.chance(0.3) ? random.between(100, 15_000) : null
    return {
      ...run,
      plan,
      cancelAtMs,
      ...(cancelAtMs !== null && random.chance(0.3) && { forceAfterMs: random.between(0, 6_000) }),
      ...(random.chance(0.4) && { skipAfterMs: random.pick([0, 300, 3_000]) }),
      rerun: random.chance(0.6) ? { from, only: random.chance(0.3) } : null,
    }
  })
  return { runs, dags }
}

/** Adds a `finally` operator after all others, as a document has one that releases a cluster. */
function withCleanup(plan: DagPlan): DagPlan {
  const [ordinal, first] = [plan.operators.length, plan.operators[0]]
  if (first === undefined) return plan
  const leaves = plan.operators.filter(({ downstream }) => downstream.length === 0)
  const upstream = leaves.map((leaf) => leaf.ordinal)
  return {
    operators: [
      ...plan.operators.map((each) => (leaves.includes(each) ? { ...each, downstream: [ordinal] } : each)),
      { ...first, ordinal, id: `op-${ordinal}`, upstream, downstream: [], triggerRule: 'finally' },
    ],
  }
}

function intoFlow(plan: DagPlan, depth: number, random: Random): DagPlan {
  const operators: PlanOperator[] = []
  for (const plain of plan.operators) {
    const sources = plain.upstream.flatMap((ordinal) => operators[ordinal] ?? []).filter(setsValues)
    const rule = random.next()
    let operator: PlanOperator = {
      ...plain,
      // The other edges only set the order.
      inputs: plain.inputs.filter(() => random.chance(0.5)),
      triggerRule: rule < 0.2 ? 'finally' : rule < 0.25 ? 'one_failed' : plain.triggerRule,
      ...(random.chance(0.2) && { allowFailure: true }),
    }
    operator = withKind(operator, sources, childDags[depth], random)
    operators.push(random.chance(depth === 0 ? 0.3 : 0.1) ? repeated(operator, sources, random) : operator)
  }
  return {
    ...plan,
    operators,
    ...(random.chance(0.25) && { timeoutMs: random.pick([2_000, 7_000, 20_000]) }),
  }
}

/** Whether the scripted executor gives its result the values `list` and `echo`. */
const setsValues = ({ executor, forEach }: PlanOperator): boolean =>
  executor !== 'engine' && forEach === undefined

function withKind(
  operator: PlanOperator,
  sources: readonly PlanOperator[],
  childDag: string | undefined,
  random: Random,
): PlanOperator {
  const limited = { ...operator, ...(random.chance(0.4) && { onTimeout: 'skip' as const }) }
  const inEngine = (wait: PlanWait, params = {}): PlanOperator => ({
    ...limited,
    algoName: '',
    executor: 'engine',
    inputs: [],
    wait,
    params,
  })
  switch (random.pick(['work', 'work', 'work', 'time', 'poll', 'approval', 'run', 'run'])) {
    case 'time': {
      const until = new Date(epochMs + 1_000 * random.below(20)).toISOString()
      const delayMs = random.pick([0, 400, 3_000, 9_000])
      return inEngine({ kind: 'time', delayMs }, random.chance(0.3) ? { until } : {})
    }
    case 'poll': {
      const wait = { kind: 'poll', everyMs: random.pick([1_000, 2_500]) } as const
      return { ...limited, algoName: pollAlgorithm, inputs: [], wait, params: { flow: true } }
    }
    case 'approval':
      return inEngine({ kind: 'approval', role: 'admin', notify: [] })
    case 'run':
      if (childDag === undefined) break
      return {
        ...inEngine({ kind: 'run', dag: childDag, ...(random.chance(0.6) && { output: 'op-0' }) }),
        timeoutMs: random.pick([null, null, 1_000, 3_000, 12_000]),
      }
  }
  const work = { ...operator, params: { flow: true } }
  if (sources.length === 0 || random.chance(0.5)) return work
  return { ...work, templates: [whole(['params', 'read'], valueOf(random.pick(sources), 'execution'))] }
}

function repeated(operator: PlanOperator, sources: readonly PlanOperator[], random: Random): PlanOperator {
  const isWork = operator.executor !== 'engine'
  const isRead = sources.length > 0 && random.chance(0.8)
  const forEach = {
    list: isRead ? '' : drawList(random),
    ...(isRead && { templates: [whole(['list'], valueOf(random.pick(sources), 'list'))] }),
    maxActive: random.pick([null, 1, 2]),
    tablePorts: (isWork || operator.wait?.kind === 'run') && random.chance(0.4) ? [0] : [],
  }
  if (!isWork) return { ...operator, forEach }
  const item = whole(['params', 'item'], { scope: 'item', name: '' })
  return { ...operator, forEach, templates: [...(operator.templates ?? []), item] }
}

/** Two lists often agree in some places and differ in others, as they do when their source is run again. */
export const drawList = (random: Random): JsonValue[] =>
  Array.from({ length: random.pick([0, 1, 2, 3, 3, 4, 5]) }, (_, index) =>
    random.pick<JsonValue>([index, index, `shop-${index}`, { id: index, region: 'east' }]),
  )

const valueOf = ({ id, ordinal }: PlanOperator, key: string): Omit<Placeholder, 'place'> => ({
  scope: 'operators',
  name: `${id}.${key}`,
  from: ordinal,
  key,
})

const whole = (path: readonly string[], reference: Omit<Placeholder, 'place'>): Template => ({
  path,
  parts: [{ ...reference, place: 'whole' }],
})
