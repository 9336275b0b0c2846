/** Decides for each operator of a plan whether a preview runs it, and with which inputs and values. */
import type { PreviewedOperator, PreviewRequest, PreviewSkipReason } from '@celeriac/contracts/messages'
import {
  decideTrigger,
  filledOperator,
  isAppError,
  placeholdersIn,
  resolvedOperator,
  type JsonObject,
  type OperatorTask,
  type PlanOperator,
} from '@celeriac/core'
import { skippedReport, type Step, type StepReport } from './preview-step.ts'

interface Visit extends StepReport {
  /** It, or an operator before it, has a `when` that the sample cannot decide. The preview takes it to be true. */
  readonly isAssumed: boolean
  /** It, or an operator before it, was not run, so a file or table that it would make is missing. */
  readonly lacksEffects: boolean
}
type Visits = ReadonlyMap<number, Visit>
type RunStep = (step: Step) => Promise<StepReport>

export async function walkPlan(request: PreviewRequest, runStep: RunStep): Promise<PreviewedOperator[]> {
  const { operators } = request.plan
  const visits = new Map<number, Visit>()
  const ready = operators.filter(({ upstream }) => upstream.length === 0)
  for (const operator of ready) {
    visits.set(operator.ordinal, await visit(operator, visits, request, runStep))
    const next = operator.downstream.flatMap((ordinal) => operators[ordinal] ?? [])
    ready.push(...next.filter(({ upstream }) => upstream.every((ordinal) => visits.has(ordinal))))
  }
  return operators.map(({ id, ordinal }) => {
    const { skipped, failure, outputs } = visits.get(ordinal) ?? skippedReport('upstream')
    return { id, skipped, failure, outputs }
  })
}

async function visit(
  operator: PlanOperator,
  visits: Visits,
  request: PreviewRequest,
  runStep: RunStep,
): Promise<Visit> {
  const before = operator.upstream.flatMap((ordinal) => visits.get(ordinal) ?? [])
  const followsGap = before.some(({ lacksEffects }) => lacksEffects)
  const report = await preview(operator, visits, request, runStep)
  const isUndecided = operator.condition !== undefined && (report.is_sample || report.skipped === 'upstream')
  // A source may read what an operator before it would have written.
  const isExcused = operator.allowFailure === true || (followsGap && operator.inputs.length === 0)
  return {
    ...report,
    ...(isUndecided && report.skipped === 'condition' && { skipped: null }),
    ...(isExcused &&
      report.failure && { skipped: 'doubtful', failure: { ...report.failure, is_real: false } }),
    isAssumed: isUndecided || before.some(({ isAssumed }) => isAssumed),
    lacksEffects: followsGap || !['condition', null].includes(report.skipped),
  }
}

async function preview(
  operator: PlanOperator,
  visits: Visits,
  { id, context, plan }: PreviewRequest,
  runStep: RunStep,
): Promise<StepReport> {
  const foreign = whyForeign(operator)
  if (foreign !== null) return skippedReport(foreign)
  const head = { id, isDryRun: true, ...(context && { context }) }
  const valueSources = listValueSources(operator).map((ordinal) => visits.get(ordinal))
  const { inputs, certainties, isComplete } = gatherInputs(operator, visits)
  const states = operator.upstream.map((ordinal) =>
    visits.get(ordinal)?.skipped === 'condition' ? 'skipped' : 'succeeded',
  )
  const hasValues = valueSources.every((source) => source?.skipped === null && source.failure === null)
  const isRun = decideTrigger(operator.triggerRule, states) === 'run'
  const joinsAssumed =
    operator.triggerRule !== 'all_success' && operator.inputs.some(({ from }) => visits.get(from)?.isAssumed)
  const isGuessed = joinsAssumed || valueSources.some((source) => source?.is_sample)
  if (!isRun || !isComplete || !hasValues) {
    const reason = isRun ? 'upstream' : 'condition'
    // A text with a reference that cannot be filled in is no valid SQL.
    if (placeholdersIn(operator).some(({ from }) => from !== undefined)) return skippedReport(reason)
    const step = { operator: filledOperator(operator, head), inputs: {}, certainties: [], isGuessed }
    const checked = await runStep({ ...step, isCheck: true })
    return checked.failure !== null || (isRun && checked.skipped !== null) ? checked : skippedReport(reason)
  }
  const tasks = plan.operators.map(({ ordinal }) => {
    const { skipped, result = null } = visits.get(ordinal) ?? {}
    return { state: skipped === null && result !== null ? 'succeeded' : 'pending', result } as OperatorTask
  })
  let resolved: PlanOperator
  try {
    resolved = resolvedOperator({ head, plan, tasks }, operator.ordinal)
  } catch (error) {
    if (!isAppError(error)) throw error
    const template = operator.templates?.find(({ parts }) =>
      parts.some((part) => typeof part === 'object' && error.message.includes(`${part.name} `)),
    )
    const places = template === undefined ? [] : [{ path: template.path.slice(1) }]
    const failure = { message: error.message, is_real: !isGuessed, places }
    return { ...skippedReport(isGuessed ? 'doubtful' : null), failure }
  }
  return runStep({ operator: resolved, inputs, certainties, isGuessed, isCheck: false })
}

/** Python decides about the algorithms that could run here. */
function whyForeign({ wait, forEach, executor, resources }: PlanOperator): PreviewSkipReason | null {
  if (wait !== undefined) return wait.kind === 'run' ? 'elsewhere' : 'waits'
  if (executor !== 'local' || (resources?.gpu ?? 0) > 0) return 'elsewhere'
  return forEach === undefined ? null : 'for_each'
}

/** The operators whose values or metrics it reads. */
function listValueSources(operator: PlanOperator): readonly number[] {
  const { condition, upstream } = operator
  const referred = placeholdersIn(operator).flatMap(({ from }) => from ?? [])
  return [...referred, ...(condition?.words.length ? upstream : (condition?.sources ?? []))]
}

function gatherInputs(operator: PlanOperator, visits: Visits) {
  const inputs: Record<string, JsonObject[]> = {}
  const certainties: JsonObject[] = []
  let isComplete = true
  for (const { port, from, fromPort } of operator.inputs.toSorted((a, b) => a.port - b.port)) {
    const source = visits.get(from)
    const artifact = source?.result?.outputs[String(fromPort)]
    if (source?.skipped === 'condition') inputs[String(port)] ??= []
    else if (source === undefined || artifact === undefined) isComplete = false
    else {
      ;(inputs[String(port)] ??= []).push({ uri: artifact.uri, type: artifact.type })
      certainties.push(source.certainty)
    }
  }
  return { inputs, certainties, isComplete }
}
