import { AppError, placeholdersIn, referenceName } from '@celeriac/core'
import type { DagPlan, DagVersionRecord, PlanOperator } from '@celeriac/core'
import { isPythonStep, listReferences } from '@celeriac/dag'

function findUnfilled(operator: PlanOperator): string | undefined {
  const { algoName, params, task } = operator
  // The code of a Python operator takes no references.
  const values = isPythonStep(algoName) ? [params['params'] ?? null, params['args'] ?? null] : params
  const filled = new Set(placeholdersIn(operator).map(referenceName))
  return listReferences([values, task?.args ?? null, task?.kwargs ?? null])
    .map(referenceName)
    .find((name) => !filled.has(name))
}

/** A stored plan can hold `${{ run.due_date }}` as plain text, so every due time would write to the same place. */
export function describeUnfilledReference({ revision, operators }: DagPlan): string | null {
  if (revision !== undefined) return null
  for (const operator of operators) {
    const reference = findUnfilled(operator)
    if (reference !== undefined) return `leaves \${{ ${reference} }} in ${operator.id} as text`
  }
  return null
}

/** For each run that has a due time. Throws VALIDATION_SCHEDULE_INVALID. */
export function requireFilledReferences({ name, version, plan }: DagVersionRecord): void {
  const fault = describeUnfilledReference(plan)
  if (fault === null) return
  throw new AppError(
    'VALIDATION_SCHEDULE_INVALID',
    `version ${version} of ${name} ${fault}; publish the DAG again to fill it in, or with $\${{ to keep the text`,
  )
}
