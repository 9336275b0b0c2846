import { AppError, placeholdersIn, referenceName } from '@celeriac/core'
import type { DagVersionRecord, PlanOperator } from '@celeriac/core'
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

/**
 * A stored plan can hold `${{ run.due_date }}` as plain text, so every due time would write to the same place.
 * Throws VALIDATION_SCHEDULE_INVALID for such a plan.
 */
export function requireFilledReferences({ name, version, plan }: DagVersionRecord): void {
  if (plan.revision !== undefined) return
  for (const operator of plan.operators) {
    const reference = findUnfilled(operator)
    if (reference === undefined) continue
    throw new AppError(
      'VALIDATION_SCHEDULE_INVALID',
      `version ${version} of ${name} leaves \${{ ${reference} }} in ${operator.id} as text; publish the DAG again to fill it in, or with $\${{ to keep the text`,
    )
  }
}
