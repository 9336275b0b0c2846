import type { DagPlan, PlanOperator, RunSelection, TriggerRule } from '@celeriac/core'
import fc from 'fast-check'
import { Random } from './random.ts'

/** What a seed has the platform do: DAGs to run, and what users then ask for. */
export interface Workload {
  readonly runs: readonly PlannedRun[]
  /** The DAGs that others call, by name. */
  readonly dags?: ReadonlyMap<string, DagPlan>
}

export interface PlannedRun {
  readonly plan: DagPlan
  /** When it is submitted, in milliseconds from the start. */
  readonly atMs: number
  /** False: whoever submitted it died before it told the engine. */
  readonly isAnnounced: boolean
  readonly cancelAtMs: number | null
  /** A second, forced cancel follows after this time. */
  readonly forceAfterMs?: number
  /** Failed operators are skipped this long after somebody has seen them. */
  readonly skipAfterMs?: number
  /** A partial run that is submitted this long after it, and takes its outputs. */
  readonly sequel?: { readonly afterMs: number; readonly selection: RunSelection }
  /** Asked for once the run is final. */
  readonly rerun: {
    /** 'failed', or an operator's id. */ readonly from: string
    readonly only: boolean
    /** The same request arrives once more after this time. */
    readonly repeatedAfterMs?: number
  } | null
}

interface OperatorDraft {
  readonly links: readonly number[]
  readonly rule: TriggerRule
  readonly retries: number
  readonly jitter: boolean
  readonly timeoutMs: number | null
}

const anOperator: fc.Arbitrary<OperatorDraft> = fc.record({
  links: fc.array(fc.nat({ max: 100 }), { maxLength: 3 }),
  // The seeds of the planted bugs depend on this list, so `withRareCases` draws the other rules.
  rule: fc.constantFrom<TriggerRule>('all_success', 'all_done', 'one_success', 'none_failed'),
  retries: fc.constantFrom(0, 0, 1, 2),
  jitter: fc.boolean(),
  timeoutMs: fc.constantFrom(null, null, null, 1_500, 6_000),
})

const aDag = fc.array(anOperator, { minLength: 1, maxLength: 7 }).map(planOf)

const aRun: fc.Arbitrary<PlannedRun> = aDag.chain((plan) =>
  fc.record({
    plan: fc.constant(plan),
    atMs: fc.nat({ max: 4_000 }),
    isAnnounced: fc.nat({ max: 4 }).map((draw) => draw > 0),
    cancelAtMs: fc.option(fc.integer({ min: 100, max: 15_000 }), { freq: 3 }),
    rerun: fc.option(
      fc.record({
        from: fc.constantFrom('failed', 'failed', ...plan.operators.map(({ id }) => id)),
        only: fc.boolean(),
      }),
      { freq: 2 },
    ),
  }),
)

const aWorkload: fc.Arbitrary<Workload> = fc.record({ runs: fc.array(aRun, { minLength: 1, maxLength: 3 }) })

export function drawWorkload(seed: number): Workload {
  const [workload] = fc.sample(aWorkload, { seed, numRuns: 1 })
  if (workload === undefined) throw new Error('fast-check drew nothing')
  return withRareCases(workload, seed)
}

/** Draws small DAGs, for others to call. */
export const drawPlans = (seed: number, count: number): DagPlan[] =>
  fc.sample(fc.array(anOperator, { minLength: 1, maxLength: 3 }).map(planOf), { seed, numRuns: count })

/** In every eleventh seed some operators have the rules `one_failed` and `always`, and requests for reruns come twice. */
function withRareCases(workload: Workload, seed: number): Workload {
  if (seed % 11 !== 7) return workload
  const random = new Random(seed, 31)
  const runs = workload.runs.map((run) => {
    const operators = run.plan.operators.map((operator) => ({
      ...operator,
      triggerRule: random.pick<TriggerRule>([operator.triggerRule, 'one_failed', 'always']),
    }))
    const rerun = run.rerun && { ...run.rerun, repeatedAfterMs: 20_000 }
    return { ...run, rerun, plan: { ...run.plan, operators } }
  })
  return { ...workload, runs }
}

/** A plan of operators that each may come after any earlier ones. */
function planOf(drafts: readonly OperatorDraft[]): DagPlan {
  const upstreams = drafts.map(({ links }, index) =>
    index === 0 ? [] : [...new Set(links.map((link) => link % index))].toSorted((a, b) => a - b),
  )
  const operators = drafts.map(({ rule, retries, jitter, timeoutMs }, ordinal): PlanOperator => {
    const upstream = upstreams[ordinal] ?? []
    return {
      ordinal,
      id: `op-${ordinal}`,
      algoName: 'algo_local_pass_through',
      executor: 'local',
      params: {},
      inputs: upstream.map((from, port) => ({ port, from, fromPort: 0 })),
      upstream,
      downstream: upstreams.flatMap((others, other) => (others.includes(ordinal) ? [other] : [])),
      triggerRule: rule,
      retry: { max: retries, backoffMs: 200, backoffMaxMs: 2_000, jitter },
      timeoutMs,
    }
  })
  return { operators }
}
