import { parseDateShift } from '../time/date-shift.ts'
import { isMapping } from '../encoding/json.ts'
import type { DagPlan, PlanOperator } from './plan.ts'
import { isLateReference } from '../runs/run-context.ts'
import { placeholdersIn, type Placeholder } from '../values/template.ts'

export const newestPlanFormat = 4

/**
 * The database keeps a scheduler from writing the runs of a plan whose format is newer than it knows, because it would
 * ignore what is new. The names of nameless DAGs depend on the format too, so that of a plan must never change.
 */
export const planFormatOf = ({ timeoutMs, operators }: DagPlan): 1 | 2 | 3 | 4 => {
  if (operators.some(({ lock, task }) => (lock ?? task?.broker) !== undefined)) return 4
  return operators.some(needsFormat3) ? 3 : timeoutMs !== undefined || operators.some(needsFormat2) ? 2 : 1
}

const needsFormat3 = (operator: PlanOperator): boolean =>
  operator.triggerRule === 'unless_failed' ||
  operator.sensitivity !== undefined ||
  operator.forEach?.allowsItemFailure === true ||
  operator.algoName === 'algo_local_execute_sql' ||
  hasStoredOutput(operator) ||
  [...placeholdersIn(operator), ...(operator.condition?.references ?? [])].some(
    ({ part }) => parseDateShift(part) !== null,
  ) ||
  placeholdersIn(operator).some(({ encoding }) => encoding !== undefined)

/** Release 0.3 takes a result with these types for malformed. */
const hasStoredOutput = ({ algoName, params: { outputs } }: PlanOperator): boolean =>
  algoName === 'algo_local_python' &&
  Array.isArray(outputs) &&
  outputs.filter(isMapping).some(({ type }) => type === 'Files' || type === 'Object')

const needsFormat2 = (operator: PlanOperator): boolean =>
  (operator.wait ?? operator.forEach ?? operator.allowFailure ?? operator.onTimeout) !== undefined ||
  operator.triggerRule === 'finally' ||
  placeholdersIn(operator).some(isUnknownToFormat1)

const isUnknownToFormat1 = (placeholder: Placeholder): boolean =>
  isLateReference(placeholder) || placeholder.place === 'url_segment' || 'part' in placeholder
