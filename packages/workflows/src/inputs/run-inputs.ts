import {
  AppError,
  type DagPlan,
  type DagVersionRecord,
  type JsonObject,
  type RunContext,
  type RunTimes,
  withDatasetIds,
  type DatasetBinding,
} from '@celeriac/core'
import {
  bindParameters,
  bindPlan,
  datasetUsesOf,
  runTimes,
  type AlgorithmCatalog,
  type BindingFault,
} from '@celeriac/dag'
import { fieldProblem } from '@celeriac/runtime/http'
import { requireUsable } from '../teams/admit-reads.ts'
import { idOf, pinDatasets, type DatasetPins } from './dataset-pins.ts'
import { listModelPinKeys } from './model-pins.ts'
import { findDagScope, type NameDeps } from './dataset-names.ts'
import { listRetrainings, pinServing } from './pin-serving.ts'
import { listNameUses, resolveNameUses } from './plan-names.ts'

/** What is fixed about a run when it is created. */
export interface RunInputs {
  readonly context?: RunContext
  readonly datasets: DatasetPins
}

/** Throws VALIDATION_PARAMETERS_INVALID and VALIDATION_DATASET_MISSING. */
export type InputsOf = (runId: string, given: JsonObject, times: RunTimes) => Promise<RunInputs>

interface InputDeps extends NameDeps {
  readonly algorithms: AlgorithmCatalog
  /** Brings a data set up to date with its linked file. Checks and previews leave it out, because they store nothing. */
  readonly refreshFile?: ((datasetId: number) => Promise<void>) | undefined
}

/** Pins the data sets of a plan, after refreshing those that it reads with `refresh`. */
export async function pinCurrentData(plan: DagPlan, dag: string, deps: InputDeps): Promise<DatasetPins> {
  for (const { algoName, params } of plan.operators) {
    const isRefreshed = algoName === 'algo_local_read_file' && params['refresh'] === true
    const given = params['data_id']
    const id =
      isRefreshed && (typeof given === 'string' || typeof given === 'number') ? idOf(String(given)) : null
    if (id === null) continue
    // The reason for a failed refresh may quote the file.
    await requireUsable(
      [{ kind: 'dataset', name: `${id}` }],
      (await findDagScope(dag, deps)).teams,
      deps.store,
    )
    await deps.refreshFile?.(id)
  }
  return { ...(await pinDatasets(plan, deps)), ...(await pinServing(plan, dag, deps)) }
}

/** Gives the inputs of any number of runs of one plan. Runs that read the same data sets share one look-up. */
export function inputsOfPlan(
  { plan, name }: Pick<DagVersionRecord, 'plan' | 'name'>,
  deps: InputDeps,
): InputsOf {
  const known = new Map<string, Promise<DatasetPins>>()
  return async (id, given, times) => {
    const context = contextOf(plan, given, times)
    const filled =
      plan.parameters === undefined ? plan : faultless(bindPlan(plan, { id, context }, deps.algorithms)).plan
    const ids = filled === plan ? [] : await resolveGivenNames(filled, name, deps)
    const bound =
      ids.length === 0
        ? filled
        : { ...filled, operators: filled.operators.map((each) => withDatasetIds(each, ids)) }
    const key =
      bound === plan
        ? ''
        : JSON.stringify([
            datasetUsesOf(bound, deps.algorithms),
            listModelPinKeys(bound),
            listRetrainings(bound, deps.algorithms),
          ])
    const pins = known.get(key) ?? pinCurrentData(bound, name, deps)
    known.set(key, pins)
    return { context: ids.length === 0 ? context : { ...context, dataset_ids: ids }, datasets: await pins }
  }
}

/** Only the DAG's own team is searched, or an upload by another team could change what a schedule reads. */
async function resolveGivenNames(plan: DagPlan, dag: string, deps: InputDeps): Promise<DatasetBinding[]> {
  const operators = plan.operators.filter(({ templates }) => templates !== undefined)
  const uses = listNameUses({ operators }, deps.algorithms)
  if (uses.length === 0) return []
  const scope = { ...(await findDagScope(dag, deps)), isOwnOnly: true }
  const { bindings, problems } = await resolveNameUses(uses, scope)
  if (problems.length === 0) return bindings
  throw new AppError('VALIDATION_DATASET_MISSING', 'the values name data sets that the run cannot use', {
    details: { problems: problems.map((problem) => ({ ...problem })) },
  })
}

/** Throws VALIDATION_PARAMETERS_INVALID. */
export const contextOf = (plan: DagPlan, given: JsonObject, times: RunTimes): RunContext =>
  faultless(bindParameters(plan.parameters ?? [], given, times)).context

/** Checks values as a submission does, but for data sets, which may still come. Throws VALIDATION_PARAMETERS_INVALID. */
export function checkValues(dag: DagVersionRecord, given: JsonObject, algorithms: AlgorithmCatalog): void {
  const context = contextOf(dag.plan, given, runTimes(dag.createdAt))
  faultless(bindPlan(dag.plan, { id: dag.dagId, context }, algorithms))
}

/** Whether two runs agree in each parameter that both have. One that a later version added makes no difference. */
export const isSameValues = (one: JsonObject, other: JsonObject): boolean =>
  Object.entries(one).every(
    ([name, value]) => !Object.hasOwn(other, name) || JSON.stringify(value) === JSON.stringify(other[name]),
  )

function faultless<T extends { readonly faults: readonly BindingFault[] }>(bound: T): T {
  if (bound.faults.length === 0) return bound
  const problems = bound.faults.map(({ code, path, message }) => ({ ...fieldProblem(path, message), code }))
  throw new AppError('VALIDATION_PARAMETERS_INVALID', "the values are not valid for the DAG's parameters", {
    details: { problems },
  })
}
