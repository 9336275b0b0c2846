import {
  previewSkipReasons,
  type PreviewedOperator,
  type PreviewView,
  type ProblemView,
  type ValidationView,
} from '@celeriac/contracts'
import {
  findSensitiveOperators,
  hiddenText,
  isAppError,
  isDagPinKey,
  defaultTeam,
  type DagPlan,
  type JsonObject,
} from '@celeriac/core'
import { createFailureLocator } from '@celeriac/dag'
import type { SentDocument } from '../dags/sent-document.ts'
import { admitSteps, type CodeGate } from '../dags/step-code.ts'
import { validateFully, type ValidationDeps } from '../dags/validate-fully.ts'
import { inputsOfPlan, type RunInputs } from '../inputs/run-inputs.ts'
import { presentTimes } from '../schedules/dag-schedules.ts'
import { describePreview } from './describe-preview.ts'
import { askWorker, type PreviewWorkerDeps, type Unchecked } from './ask-worker.ts'
import type { GuardDeps } from '../teams/admit-writes.ts'
import { bindDatasets } from '../dags/bind-datasets.ts'
import { admitInputs } from '../teams/admit-reads.ts'

export interface PreviewDeps extends ValidationDeps, GuardDeps, PreviewWorkerDeps {
  readonly newId: () => string
}

export interface PreviewOptions {
  readonly parameters?: JsonObject | undefined
  readonly rows: number
  readonly code?: boolean | undefined
  /** Gets what a worker was asked to run, for the audit log, before any rows are returned. */
  readonly record?: (dag: string, details: JsonObject) => Promise<void>
}

type Locator = ReturnType<typeof createFailureLocator>

const timeoutS = 30
const mostOperators = 200
const mostBytes = 512 * 1_024
const tooLarge: Unchecked = {
  code: 'too_large',
  message: `a preview takes up to ${mostOperators} operators and ${mostBytes / 1_024} KiB`,
}

/**
 * Validates a document and has a worker run it on a sample of rows. Nothing is stored. Throws AUTH_FORBIDDEN for code
 * that the caller may not submit, and for a private team's data.
 */
export async function previewDocument(
  sent: SentDocument,
  { parameters = {}, rows, code = false, record }: PreviewOptions,
  codeGate: CodeGate,
  deps: PreviewDeps,
): Promise<PreviewView> {
  const validation = await validateFully(sent, deps)
  const unchecked = (reason: Unchecked, problems: readonly ProblemView[] = []): PreviewView => ({
    ...withProblems(validation, problems),
    unchecked: reason,
    operators: [],
  })
  // Only a step that runs needs its bundle, so the command line uploads none otherwise.
  const isBlocking = (problem: ProblemView): boolean =>
    problem.severity === 'error' && (code || problem.code !== 'unknown_bundle')
  if (validation.problems.some(isBlocking))
    return unchecked({ code: 'invalid', message: 'the document has errors' })
  if (validation.operator_count > mostOperators || sent.bytes.length > mostBytes) return unchecked(tooLarge)
  const checked = await deps.documents.do('check', sent)
  if (checked.planJson.length > 2 * mostBytes) return unchecked(tooLarge)
  const { plan } = await bindDatasets({ ...checked, plan: JSON.parse(checked.planJson) as DagPlan }, deps)
  if (code) await admitSteps({ ...checked, plan }, codeGate, deps.store)
  const locate = createFailureLocator(checked.source, deps.algorithms)
  const id = deps.newId()
  let inputs: RunInputs
  try {
    const known = await deps.store.findDagVersion({ idOrName: checked.name })
    const times = await presentTimes({ dagId: known?.dagId ?? null, name: checked.name }, deps.store)
    inputs = await inputsOfPlan({ plan, name: checked.name }, { ...deps, refreshFile: undefined })(
      id,
      parameters,
      times,
    )
  } catch (error) {
    if (!isAppError(error)) throw error
    const problems = error.details['problems'] as unknown as readonly ProblemView[]
    if (error.code === 'VALIDATION_PARAMETERS_INVALID')
      return unchecked({ code: 'parameters', message: problems.map(({ message }) => message).join('; ') })
    if (error.code !== 'VALIDATION_DATASET_MISSING') throw error
    const located = problems.map((problem) => ({
      ...problem,
      ...locate(problem.operator_id ?? '', { path: [problem.parameter ?? ''] }),
    }))
    return unchecked({ code: 'invalid', message: 'a data set does not exist' }, located)
  }
  const datasets = Object.fromEntries(Object.entries(inputs.datasets).filter(([key]) => !isDagPinKey(key)))
  const team = await choosePreviewTeam(checked.name, deps)
  const isolated = deps.teamGuard?.isOn === true && (await deps.store.readPrivacy()).privateTeams.length > 0
  if (isolated) await admitInputs(plan, { id, ...inputs }, team, deps.store)
  const limits = { rows, runs_code: code, timeout_s: timeoutS }
  const request = {
    id,
    plan,
    context: inputs.context,
    datasets,
    artifact_root: deps.artifacts.root,
    team,
    ...(isolated && { isolated }),
    ...limits,
  }
  const answer = await askWorker(request, deps)
  // A worker that did not answer may still have run the queries.
  if (!('code' in answer) || answer.code === 'no_answer')
    await record?.(checked.name, describePreview(request, 'code' in answer ? [] : answer))
  if ('code' in answer) return unchecked(answer)
  const sensitive = findSensitiveOperators(plan)
  const shown = answer.map((operator, ordinal) =>
    sensitive.has(ordinal) || plan.operators[ordinal]?.sensitivity !== undefined
      ? hideData(operator, sensitive.has(ordinal))
      : operator,
  )
  const problems = shown.flatMap((operator, ordinal) => {
    const guarded = plan.operators.find(({ guard }) => guard === ordinal)
    return listProblems(operator, guarded?.id, locate)
  })
  // A condition is an operator of the plan, but not of the document.
  const written = shown.filter((_, ordinal) => plan.operators[ordinal]?.condition === undefined)
  return { ...withProblems(validation, problems), unchecked: null, operators: written.map(operatorView) }
}

/** A caller who is in several teams previews a DAG for the one that owns it. */
async function choosePreviewTeam(name: string, { store, teamGuard }: GuardDeps): Promise<string> {
  if (!teamGuard?.isOn) return defaultTeam
  const owner = await store.findDagOwner(name)
  return owner !== null && teamGuard.teams.includes(owner.team) ? owner.team : teamGuard.chooseTeam()
}

/** The names and types of columns stay, because the editor needs them for the operators that follow. */
const hideData = (
  { failure, outputs, ...operator }: PreviewedOperator,
  hidesRows: boolean,
): PreviewedOperator => ({
  ...operator,
  failure: failure && {
    ...failure,
    message: `the error is ${hiddenText}`,
    places: failure.places.map(({ path }) => ({ path })),
  },
  outputs: outputs.map((output) => {
    if (!hidesRows || output.table === null) return output
    const columns = output.table.columns.map(({ name, type, nulls }) => ({ name, type, nulls }))
    return { ...output, table: { ...output.table, columns, rows: [] } }
  }),
})

const withProblems = (validation: ValidationView, more: readonly ProblemView[]): ValidationView => ({
  ...validation,
  valid: validation.valid && more.every(({ severity }) => severity !== 'error'),
  problems: [...more, ...validation.problems],
})

function listProblems(
  { id, failure, skipped }: PreviewedOperator,
  guardedId: string | undefined,
  locate: Locator,
): ProblemView[] {
  if (failure === null || skipped === 'no_rows') return []
  const places = failure.places.length > 0 ? failure.places : [{ path: [] }]
  return places.map((place) => {
    const located = locate(guardedId ?? id, place, guardedId === undefined ? 'params' : 'when')
    const own = 'message' in place ? place.message : undefined
    const message = own === undefined ? failure.message : `${located.parameter ?? id}: ${own}`
    return {
      code: failure.is_real ? 'data_error' : 'preview_failure',
      severity: failure.is_real ? 'error' : 'warning',
      message: failure.is_real ? message : `failed in the preview, though a run may succeed: ${message}`,
      ...located,
    }
  })
}

function operatorView({
  id,
  skipped,
  failure,
  outputs,
}: PreviewedOperator): PreviewView['operators'][number] {
  const noTable = { columns: null, is_exact: true, is_sample: false, row_count: 0, rows: [] }
  const view = { id, outputs: outputs.map(({ table, ...output }) => ({ ...output, ...(table ?? noTable) })) }
  if (skipped !== null)
    return { ...view, state: 'skipped', reason: { code: skipped, message: previewSkipReasons[skipped] } }
  if (failure === null) return { ...view, state: 'previewed', reason: null }
  return { ...view, state: 'failed', reason: { code: 'data_error', message: failure.message } }
}
