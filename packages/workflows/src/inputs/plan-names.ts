/** Finds and resolves the names of the data sets that operators read and write. */
import type { ProblemView } from '@celeriac/contracts'
import { AppError, isAppError, type DagPlan, type DatasetBinding, type PlanOperator } from '@celeriac/core'
import { datasetUsesOf, type AlgorithmCatalog } from '@celeriac/dag'
import { fieldProblem } from '@celeriac/runtime/http'
import { isDatasetName, resolveDatasetId, resolveWrittenId, type NameScope } from './dataset-names.ts'

interface NameUse extends Omit<DatasetBinding, 'id'> {
  readonly name: string
  readonly isWrite: boolean
}

export const writesDataset = ({ algoName }: PlanOperator): boolean => algoName === 'algo_local_write_dataset'

export const listNameUses = (plan: DagPlan, algorithms: AlgorithmCatalog): NameUse[] => [
  ...datasetUsesOf(plan, algorithms).flatMap(({ operatorId: operator, param, datasetId: name }) =>
    isDatasetName(name) ? { operator, param, name, isWrite: false } : [],
  ),
  ...plan.operators
    .filter(writesDataset)
    .flatMap(({ id: operator, params: { id = null, name } }) =>
      id === null && typeof name === 'string' ? { operator, param: 'id', name, isWrite: true } : [],
    ),
]

export async function resolveNameUses(
  uses: readonly NameUse[],
  scope: NameScope,
): Promise<{ bindings: DatasetBinding[]; problems: ProblemView[] }> {
  const [bindings, problems]: [DatasetBinding[], ProblemView[]] = [[], []]
  const known = new Map<string, Promise<number>>()
  for (const use of uses) {
    const { operator, param, name, isWrite } = use
    const key = `${isWrite} ${name}`
    const id = known.get(key) ?? resolveUse(use, scope)
    known.set(key, id)
    try {
      bindings.push({ operator, param, id: await id })
    } catch (error) {
      const parameter = isWrite ? 'name' : param
      const path = `dag.operator_details.${operator}.params.${parameter}`
      problems.push({ ...toNameProblem(error, path), operator_id: operator, parameter })
    }
  }
  return { bindings, problems }
}

async function resolveUse({ name, isWrite }: NameUse, scope: NameScope): Promise<number> {
  if (!isWrite) return resolveDatasetId(name, scope)
  if (!name.includes('${{')) return resolveWrittenId(name, scope)
  const message = 'this name is known only while the run is under way; give the data set an id too'
  throw new AppError('VALIDATION_DAG_INVALID', message)
}

/** Anything but a refusal of the name, such as an outage, is thrown again. */
export function toNameProblem(error: unknown, path: string): ProblemView {
  if (!isAppError(error) || error.retryable || error.status >= 500) throw error
  const code = error.code === 'NOT_FOUND_DATASET' ? 'dataset_missing' : 'invalid_value'
  return { ...fieldProblem(path, error.message), code }
}
