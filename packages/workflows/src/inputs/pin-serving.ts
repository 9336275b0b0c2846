/** Looks up the versions that a plan's deployments would replace, so that the new ones keep their meaning. */
import {
  listInputsWithGaps,
  readPositiveLabel,
  servingPinKey,
  type DagPlan,
  type JsonObject,
  type PlanOperator,
} from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { findDagScope, type NameDeps } from './dataset-names.ts'

interface Retraining {
  readonly model: string
  readonly deployId: string
  readonly trainerId: string
  /** The operators that would choose a positive label for the trainer's column. Empty if the trainer names one. */
  readonly chooserIds: readonly string[]
}

const isDeploy = ({ algoName }: PlanOperator): boolean => /^algo_(local|dc)_model_deploy$/.test(algoName)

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
  return operators.filter(isDeploy).flatMap(({ id: deployId, params: { name }, inputs }) => {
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
    const served = await findServedDeployment(model, dag, deps)
    if (served === undefined) continue
    const gaps = listInputsWithGaps(served)
    if (gaps.length > 0) pins[servingPinKey(deployId)] = { gaps }
    const positive = readPositiveLabel(served)
    if (positive === null) continue
    // Two models of one column may have different labels. Each trainer keeps that of its own model.
    for (const id of chooserIds)
      if (id === trainerId || !(servingPinKey(id) in pins)) pins[servingPinKey(id)] = { positive }
  }
  return pins
}

/** The labels and inputs of a private team's model must not reach the run of another team. */
async function findServedDeployment(
  model: string,
  dag: string,
  deps: NameDeps,
): Promise<JsonObject | undefined> {
  const route = await deps.store.findModelRoute(model)
  if (route === null) return undefined
  const [owner] = await deps.store.findOwners([{ kind: 'model', name: model }])
  const isHidden = owner?.isPrivate === true && !(await findDagScope(dag, deps)).teams.includes(owner.team)
  return isHidden ? undefined : route.primary.deployment
}
