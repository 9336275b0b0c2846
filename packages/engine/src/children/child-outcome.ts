import {
  metricsOf,
  skippedInChild,
  valuesOf,
  liftVerdicts,
  withSkippedWrites,
  type ChildEndedEvent,
  type DagPlan,
  type OperatorTask,
  type RunHead,
  type TaskFailure,
  type TaskResult,
} from '@celeriac/core'

export interface EndedChild {
  readonly head: RunHead
  readonly plan: DagPlan
  readonly tasks: readonly OperatorTask[]
}

/** An error passes through up to eight runs, and each adds its own words. */
const maxErrorCharacters = 1_000
const mostSkippedEffects = 5

/** What a final run means to the operator that started it and takes the result of its operator `output`. */
export function childOutcome(child: EndedChild, output: string | undefined): ChildEndedEvent['outcome'] {
  const outcome = readOutcome(child, output)
  if (!('result' in outcome)) return outcome
  const operators = child.tasks.filter(({ item }) => item === undefined)
  const result = liftVerdicts(withSkippedWrites(outcome.result, operators), operators)
  const skipped = child.head.isDryRun ? listSkippedEffects(child) : []
  if (skipped.length === 0) return { ...outcome, result }
  const others = (result.warnings ?? []).filter(({ code }) => code !== skippedInChild)
  return { ...outcome, result: { ...result, warnings: [...others, ...skipped] } }
}

/** The report of a dry run includes the first effects that its children, and theirs, have skipped. */
function listSkippedEffects({ head, plan, tasks }: EndedChild): NonNullable<TaskResult['warnings']> {
  const lines = tasks.flatMap(({ ordinal, item, result }) => {
    if (item !== undefined || result === null) return []
    const own = result.dryRun?.effects === undefined ? [] : [result.skipped]
    const inner = (result.warnings ?? []).flatMap(({ code, message }) =>
      code === skippedInChild ? message : [],
    )
    return [...own, ...inner].map((line) => `${plan.operators[ordinal]?.id}: ${line}`)
  })
  const more =
    lines.length > mostSkippedEffects
      ? [`and ${lines.length - mostSkippedEffects} more in run ${head.id}`]
      : []
  return [...lines.slice(0, mostSkippedEffects), ...more].map((message) => ({
    code: skippedInChild,
    message,
  }))
}

function readOutcome(child: EndedChild, output: string | undefined): ChildEndedEvent['outcome'] {
  const { head, plan, tasks } = child
  // Somebody who cancels a child does not want a retry to resume it.
  if (head.state !== 'succeeded') return { failure: runFailure(child), retryable: head.state === 'failed' }
  const empty = { outputs: {}, metrics: {}, compat: [], values: { run_id: head.id } }
  if (output === undefined) return { result: empty }
  const task = tasks[plan.operators.findIndex(({ id }) => id === output)]
  if (task?.result?.dryRun !== undefined) {
    const { outputs, dryRun } = task.result
    const needs = `${output} of the child run ${head.id}`
    const skipped = `dry run: it needs ${needs}, which was skipped`
    return {
      result: {
        ...empty,
        outputs,
        skipped,
        dryRun: { needs, ...(dryRun.isUndecided && { isUndecided: true }) },
      },
      ...(task.sensitivity === 'all' && { isSensitive: true }),
    }
  }
  if (task?.state === 'skipped')
    return { result: { ...empty, skipped: `${output} was skipped in the child run ${head.id}` } }
  if (task?.state !== 'succeeded' || task.result === null) {
    const reason = task?.error?.message ?? `its state is ${task?.state ?? 'unknown'}`
    const message = `the child run ${head.id} has no result of ${output}: ${reason.slice(0, maxErrorCharacters)}`
    const details = { run_id: head.id, state: head.state, operator_id: output }
    return { failure: { code: 'TASK_CHILD_FAILED', message, details }, retryable: true }
  }
  const { outputs, warnings, values_form: form } = task.result
  // Integer keys are listed in ascending order.
  const table = Object.values(outputs).find(({ type }) => type === 'Table')
  const values = { ...valuesOf({ ...task.result, metrics: {}, hiddenMetrics: {} }), run_id: head.id }
  return {
    result: {
      ...empty,
      outputs: table ? { 0: table } : {},
      metrics: metricsOf(task.result),
      values,
      ...(form && { values_form: form }),
      ...(warnings && { warnings }),
    },
    ...(task.sensitivity === 'all' && { isSensitive: true }),
  }
}

function runFailure(child: EndedChild): TaskFailure {
  const { head, plan } = child
  const ending = head.stop?.isTimeout ? 'timed out' : head.state === 'failed' ? 'failed' : 'was cancelled'
  const message = `the child run ${head.id} ${ending}`
  const details = { run_id: head.id, state: head.state }
  const first = firstFailure(child)
  if (first?.error == null) return { code: 'TASK_CHILD_FAILED', message, details }
  const operatorId = plan.operators[first.ordinal]?.id ?? ''
  return {
    code: 'TASK_CHILD_FAILED',
    message: `${message}; ${operatorId}: ${first.error.message.slice(0, maxErrorCharacters)}`,
    details: { ...details, operator_id: operatorId, code: first.error.code },
  }
}

/** The earliest failure that the run did not allow. An item counts through its operator. */
const firstFailure = ({ plan, tasks }: EndedChild): OperatorTask | undefined =>
  tasks
    .filter(
      ({ ordinal, state, item }) => state === 'failed' && !item && !plan.operators[ordinal]?.allowFailure,
    )
    .toSorted((a, b) => (a.finishedAt ?? 0) - (b.finishedAt ?? 0))[0]
