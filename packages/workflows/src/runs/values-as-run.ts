import type { OperatorTaskView } from '@celeriac/contracts'
import {
  deriveSensitivity,
  isAppError,
  itemOperator,
  placeholdersOf,
  valuesIn,
  withRunValues,
  withSkippedValues,
  type OperatorTask,
  type PlanOperator,
  type RunRecord,
  type Template,
  type ValueSource,
} from '@celeriac/core'

/** Fills in the references that have a value. Texts with any other reference stay as written. */
export function fillKnownValues(written: PlanOperator, source: ValueSource): PlanOperator {
  const operator = withSkippedValues(written, source)
  if (operator.templates === undefined) return operator
  const valueOf = valuesIn(source, source.task(operator.ordinal)?.item)
  const isKnown = (template: Template): boolean => {
    try {
      for (const placeholder of placeholdersOf(template)) valueOf(placeholder)
      return true
    } catch (error) {
      if (isAppError(error)) return false
      throw error
    }
  }
  return withRunValues({ ...operator, templates: operator.templates.filter(isKnown) }, source)
}

/**
 * The arguments of a plain task, or the parameters that hold references, with the values of this run. Those of a sensitive
 * operator stay as written.
 */
export function resolveValues(
  run: RunRecord,
  task: OperatorTask,
  maySeeSensitive = false,
): OperatorTaskView['resolved'] {
  const written = run.plan.operators[task.ordinal] ?? itemOperator(run.plan, task)
  const source: ValueSource = {
    head: run.head,
    plan: run.plan,
    task(ordinal) {
      if (ordinal === task.ordinal) return task
      const upstream = run.tasks[ordinal]
      // An operator that was run again afterwards no longer has the value that this one got.
      return (upstream?.readyAt ?? 0) > (task.readyAt ?? Infinity) ? undefined : upstream
    },
  }
  const sensitivity =
    task.sensitivity ?? deriveSensitivity(written, { head: run.head, task: (ordinal) => run.tasks[ordinal] })
  const { params, task: call } =
    sensitivity === undefined || maySeeSensitive ? fillKnownValues(written, source) : written
  if (call !== undefined) return { args: [...call.args], params: call.kwargs }
  const names = new Set(written.templates?.map(({ path }) => path[1]))
  return { params: Object.fromEntries(Object.entries(params).filter(([name]) => names.has(name))) }
}
