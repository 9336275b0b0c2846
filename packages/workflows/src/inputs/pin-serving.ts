/** Looks up the versions that a plan's deployments would replace, so that the new ones keep their meaning and are measured against them. */
import {
  listInputsWithGaps,
  readPositiveLabel,
  servingPinKey,
  type DagPlan,
  type JsonObject,
  type ModelVersionRecord,
  type PlanOperator,
} from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { findDagScope, type NameDeps } from './dataset-names.ts'

interface Retraining {
  readonly model: string
  readonly deployId: string
  /** An import has none. */
  readonly trainerId?: string
  /** The operators that would choose a positive label for the trainer's column. Empty if the trainer names one. */
  readonly chooserIds: readonly string[]
}

const isDeploy = ({ algoName }: PlanOperator): boolean =>
  /^algo_(local|dc)_model_(deploy|import)$/.test(algoName)

/** A parameter search or a cross-validation names its trainer in `algorithm`. */
const listAlgorithms = ({ algoName, params: { algorithm } }: PlanOperator): string[] =>
  typeof algorithm === 'string' && algorithm.startsWith('algo_') ? [algoName, algorithm] : [algoName]

function choosesPositive(operator: PlanOperator, algorithms: AlgorithmCatalog): boolean {
  const { pre_value: named, y_col: target, task } = operator.params
  return (
    named == null &&
    target != null &&
    task !== 'regression' &&
    listAlgorithms(operator).every((name) => algorithms.get(name)?.params.properties['rare_positive'])
  )
}

export function listRetrainings({ operators }: DagPlan, algorithms: AlgorithmCatalog): Retraining[] {
  return operators
    .filter(isDeploy)
    .flatMap(({ id: deployId, algoName, params: { name }, inputs }): Retraining | [] => {
      if (algoName === 'algo_local_model_import')
        return typeof name === 'string' ? { model: name, deployId, chooserIds: [] } : []
      const trainer = operators[inputs.find(({ port }) => port === 0)?.from ?? -1]
      if (trainer === undefined) return []
      // A deployment without a name takes that of its algorithm.
      const fallback = listAlgorithms(trainer)
        .at(-1)
        ?.replace(/^algo_(local|dc)_/, '')
      const model = typeof name === 'string' ? name : (fallback ?? '')
      const choosers = choosesPositive(trainer, algorithms)
        ? operators.filter(
            (each) => each.params['y_col'] === trainer.params['y_col'] && choosesPositive(each, algorithms),
          )
        : []
      return { model, deployId, trainerId: trainer.id, chooserIds: choosers.map(({ id }) => id) }
    })
}

export async function pinServing(
  plan: DagPlan,
  dag: string,
  deps: NameDeps & { readonly algorithms: AlgorithmCatalog },
): Promise<Record<string, JsonObject>> {
  const pins: Record<string, JsonObject> = {}
  for (const { model, deployId, trainerId, chooserIds } of listRetrainings(plan, deps.algorithms)) {
    const served = await findServedVersion(model, dag, deps)
    if (served === undefined) continue
    const gaps = listInputsWithGaps(served.deployment)
    pins[servingPinKey(deployId)] = { gaps, versions: await listStandards(served, deps) }
    const positive = readPositiveLabel(served.deployment)
    if (positive === null) continue
    // Two models of one column may have different labels. Each trainer keeps that of its own model.
    for (const id of chooserIds)
      if (id === trainerId || !(servingPinKey(id) in pins)) pins[servingPinKey(id)] = { positive }
  }
  return pins
}

/** If the serving version was promoted despite objections, the registry has noted the last sound one. */
async function listStandards(served: ModelVersionRecord, { store }: NameDeps): Promise<JsonObject[]> {
  const version = served.deployment['sound_version']
  const sound =
    typeof version === 'number' ? await store.findModelVersion({ name: served.name, version }) : null
  return [served, ...(sound === null ? [] : [sound])].map((each) => ({
    version: each.version,
    uri: each.uri,
  }))
}

/** The labels and inputs of a private team's model must not reach the run of another team. */
async function findServedVersion(
  model: string,
  dag: string,
  deps: NameDeps,
): Promise<ModelVersionRecord | undefined> {
  const route = await deps.store.findModelRoute(model)
  if (route === null) return undefined
  const [owner] = await deps.store.findOwners([{ kind: 'model', name: model }])
  const isHidden = owner?.isPrivate === true && !(await findDagScope(dag, deps)).teams.includes(owner.team)
  return isHidden ? undefined : route.primary
}
