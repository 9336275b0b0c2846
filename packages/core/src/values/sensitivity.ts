/**
 * An operator task is sensitive if its document or its worker says so, or if it reads from a sensitive one. Its texts are
 * hidden before they are stored, so notifications, events and queries cannot repeat them. Only its values stay in place,
 * because later operators need them.
 */
import { maskedValue } from '../masking/index.ts'
import type { DagPlan, PlanOperator, Sensitivity } from '../plans/plan.ts'
import type { OperatorTask, RunHead, TaskFailure, TaskResult } from '../runs/run.ts'
import type { RunContext } from '../runs/run-context.ts'
import { placeholdersIn } from './template.ts'
import { metricsOf } from './values.ts'

export const hiddenText = 'hidden, because the operator is sensitive'

/** The details of an error that the engine reads, or that say nothing about the data. */
const publicDetails = ['code', 'run_id', 'operator_id', 'state', 'status', 'exit_code']

interface SensitivitySource {
  readonly head: Pick<RunHead, 'parent'>
  task(ordinal: number): Pick<OperatorTask, 'sensitivity'> | undefined
}

/** The level of an operator that has got or made something sensitive. */
export const raisedSensitivity = (operator: PlanOperator): Sensitivity => operator.sensitivity ?? 'all'

/** The level that follows from the operator's declaration and from the values and tables that it reads. */
export function deriveSensitivity(
  operator: PlanOperator,
  source: SensitivitySource,
): Sensitivity | undefined {
  if (operator.sensitivity !== undefined) return operator.sensitivity
  const isPrivate = (from: number | undefined): boolean =>
    from !== undefined && source.task(from)?.sensitivity === 'all'
  const { condition } = operator
  const isInherited =
    source.head.parent?.isSensitive === true ||
    isPrivate(operator.itemOf) ||
    operator.inputs.some(({ from }) => isPrivate(from)) ||
    // A condition's bare name may be a metric of any upstream operator.
    (condition !== undefined &&
      (condition.words.length > 0 ? operator.upstream : condition.sources).some(isPrivate)) ||
    ((operator.templates ?? operator.forEach) !== undefined &&
      placeholdersIn(operator).some(({ from }) => isPrivate(from)))
  return isInherited ? 'all' : undefined
}

/** The ordinals of the operators whose outputs are sensitive in every run of the plan. */
export function findSensitiveOperators({ operators }: DagPlan): Set<number> {
  const found = new Set<number>()
  const source = {
    head: {},
    task: (ordinal: number) => (found.has(ordinal) ? { sensitivity: 'all' as const } : {}),
  }
  const open = [...operators]
  for (let operator = open.pop(); operator !== undefined; operator = open.pop()) {
    if (found.has(operator.ordinal) || deriveSensitivity(operator, source) !== 'all') continue
    found.add(operator.ordinal)
    open.push(...operator.downstream.flatMap((ordinal) => operators[ordinal] ?? []))
  }
  return found
}

/** Marks the task, and hides every text that may repeat what it got or made. */
export function concealTask(
  task: OperatorTask,
  operator: PlanOperator,
  sensitivity: Sensitivity,
): OperatorTask {
  const { error, result, progress, wait } = task
  // The approver still needs the question, so it is shown with its references as written.
  const question = operator.wait?.kind === 'approval' ? operator.params['message'] : undefined
  const note = typeof question === 'string' ? question : hiddenText
  return {
    ...task,
    sensitivity,
    error: error && concealFailure(error),
    result: result && concealResult(result, sensitivity),
    progress: progress && { ...progress, message: '' },
    ...(wait?.note !== undefined && { wait: { ...wait, note } }),
  }
}

export function concealFailure(failure: TaskFailure): TaskFailure {
  const { code, excType: reportedType, details = {}, original, ...texts } = failure
  // A person wrote the reason of a rejection for others to read.
  if (original !== undefined || code === 'TASK_REJECTED') return failure
  // Python wraps whatever a user's code raises in one type of its own.
  const userType = details['user_exc_type']
  const excType = typeof userType === 'string' ? userType : reportedType
  const type = excType !== undefined && { excType }
  return {
    code,
    message: describeHidden({ ...failure, ...type }),
    ...type,
    details: Object.fromEntries(Object.entries(details).filter(([key]) => publicDetails.includes(key))),
    original: { ...texts, details },
  }
}

/** Many places show only the message, so it repeats the public parts. */
function describeHidden({ code, message, excType, details = {} }: TaskFailure): string {
  // The rest quotes the first failed item.
  const count = code === 'TASK_ITEMS_FAILED' ? /^\d+ of \d+ items failed/.exec(message)?.[0] : undefined
  const { status, exit_code: exitCode } = details
  const parts = [
    count ?? excType ?? [],
    typeof status === 'number' ? `HTTP status ${status}` : [],
    typeof exitCode === 'number' ? `exit code ${exitCode}` : [],
  ].flat()
  const known = parts.length === 0 ? '' : `${parts.join(', ')}; `
  return `${known}the error is ${hiddenText}. An admin can read it with celeriac logs RUN OPERATOR --error`
}

export function concealResult(result: TaskResult, sensitivity: Sensitivity): TaskResult {
  const { warnings, skipped, dryRun, reuse } = result
  return {
    ...result,
    // The numbers that a Python operator returns become metrics.
    ...(sensitivity === 'all' && { metrics: {}, hiddenMetrics: metricsOf(result) }),
    compat: [],
    ...(warnings && { warnings: warnings.map(({ code }) => ({ code, message: hiddenText })) }),
    ...(skipped !== undefined && dryRun === undefined && { skipped: `the reason is ${hiddenText}` }),
    ...(reuse?.changes && { reuse: { ...reuse, changes: reuse.changes.map(({ field }) => ({ field })) } }),
  }
}

/** The context of a run as people may see it. A sensitive child run has its parameters from a sensitive operator. */
export function shownContext({
  context,
  parent,
}: Pick<RunHead, 'context' | 'parent'>): RunContext | undefined {
  if (context === undefined || parent?.isSensitive !== true) return context
  const { parameters, form: _form, dataset_ids: _ids, ...times } = context
  return {
    ...times,
    parameters: Object.fromEntries(Object.keys(parameters).map((name) => [name, maskedValue])),
  }
}
