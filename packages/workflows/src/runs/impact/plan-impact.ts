import type { PlannedDatasetView, RunImpactView, RunPlanView } from '@celeriac/contracts'
import type { DagPlan, JsonObject, Store } from '@celeriac/core'
import { datasetUsesOf } from '@celeriac/dag'
import { idOf } from '../../inputs/dataset-pins.ts'
import { fileOf } from '../../inputs/replaced-datasets.ts'
import { planEffects, type EffectDeps, type PlannedHead } from './plan-effects.ts'

export interface ImpactDeps extends EffectDeps {
  readonly store: Pick<Store, 'planDeployment' | 'findDatasets' | 'findDatasetWriter' | 'findRunHead'>
}

interface PlannedRun {
  readonly plan: DagPlan
  readonly head: PlannedHead
  /** In the order of the plan. Without them, every operator runs. */
  readonly operators?: RunPlanView['operators']
  /** Returns the id of the run that computed the kept outputs of an operator. */
  readonly findProducer?: (ordinal: number) => string | undefined
}

/** Says which files a run would read, and what it would change outside itself. */
export async function planImpact(run: PlannedRun, deps: ImpactDeps): Promise<RunImpactView> {
  const running = run.plan.operators.filter(
    ({ ordinal }) => (run.operators?.[ordinal]?.action ?? 'run') === 'run',
  )
  return { datasets: await planDatasets(run, deps), effects: await planEffects(running, run.head, deps) }
}

async function planDatasets(
  { plan, head, operators, findProducer }: PlannedRun,
  { store, algorithms }: ImpactDeps,
): Promise<PlannedDatasetView[]> {
  const uses = datasetUsesOf(plan, algorithms)
  const current = await store.findDatasets([
    ...new Set(uses.flatMap(({ datasetId }) => idOf(datasetId) ?? [])),
  ])
  const files = new Map<string, PlannedDatasetView>()
  for (const { operatorId, datasetId } of uses) {
    const ordinal = plan.operators.findIndex(({ id }) => id === operatorId)
    const { action = 'run', changes = [] } = operators?.[ordinal] ?? {}
    const id = idOf(datasetId)
    if (action === 'leave_out' || id === null) continue
    const isFromOtherFile = changes.some(({ field }) => field === `dataset.${datasetId}`)
    const producer = isFromOtherFile ? findProducer?.(ordinal) : undefined
    const reader = producer === undefined ? head : await store.findRunHead(producer)
    const { uri, name } = (reader?.datasets[datasetId] ?? {}) as JsonObject
    const dataset = current.find((each) => each.id === id)
    const isCurrent = dataset !== undefined && fileOf(dataset.uri) === fileOf(uri)
    const sha256 = typeof uri === 'string' ? (uri.match(/[0-9a-f]{64}/g)?.at(-1) ?? null) : null
    const key = `${id} ${sha256}`
    files.set(key, {
      id,
      name: typeof name === 'string' ? name : (dataset?.name ?? ''),
      sha256,
      is_read: action === 'run' || files.get(key)?.is_read === true,
      is_current: isCurrent,
    })
  }
  return [...files.values()]
}
