import { openFolder } from '@celeriac/artifacts'
import {
  AppError,
  inheritOrigin,
  inheritTimes,
  isAppError,
  pinsOfWrites,
  spellParameters,
  toPinNotes,
  type DagPlan,
  type GridRun,
  type JsonObject,
  type RunContext,
  type RunSelection,
  type RunTimes,
} from '@celeriac/core'
import { bindParameters } from '@celeriac/dag'
import { isDeepStrictEqual } from 'node:util'
import { keepPins } from '../../inputs/kept-pins.ts'
import { isSameValues } from '../../inputs/run-inputs.ts'
import { type MaterializeDeps, materializeTaken } from '../../tables/materialize-view.ts'
import { findReplacedRun, standInFor } from '../replacement.ts'
import { inputsOf, submitRun, type Submission, type SubmissionDeps } from '../submit-run.ts'
import { planRun, type PlanDeps, type RunPlan } from './plan-run.ts'
import { takeOutputs } from './take-outputs.ts'
import { listPinnedObjects, requireReader, requireUsable } from '../../teams/admit-reads.ts'
import { findDagScope } from '../../inputs/dataset-names.ts'

type Deps = SubmissionDeps & PlanDeps

export interface SelectedRun {
  readonly dag: { readonly dagId: string | null; readonly name: string; readonly plan: DagPlan }
  readonly parameters?: JsonObject | undefined
  /** Given by hand. They take precedence over those of the source. */
  readonly times?: RunTimes | undefined
  readonly isDraft?: true
  readonly isDryRun?: true
  /** The id of the finished run that this one stands in for. It is also the source of outputs. */
  readonly replaces?: string | undefined
}

/** The run inherits the times of its source, and the values that are not given. */
export async function planSelection(
  runId: string,
  run: SelectedRun,
  selection: RunSelection,
  deps: Deps,
): Promise<RunPlan & { readonly replaced: GridRun | null }> {
  const { dag, parameters, isDraft, isDryRun, replaces } = run
  if (replaces !== undefined && replaces !== selection.reuse)
    throw new AppError('VALIDATION_BODY_INVALID', 'reuse and replaces must name the same run')
  await requireReader([{ kind: 'dag', name: dag.dagId ?? dag.name }], deps)
  const replaced = replaces === undefined ? null : await findReplacedRun(replaces, run, deps)
  const trial = { ...(isDraft && { isDraft }), ...(isDryRun && { isDryRun }) }
  const findTeams = async () => (await findDagScope(dag.dagId ?? dag.name, deps)).teams
  const planned = await planRun(
    {
      dagId: dag.dagId,
      plan: dag.plan,
      selection,
      isDraft: isDraft === true,
      isDryRun: isDryRun === true,
      isReplacement: replaced !== null,
      async givenAfter(source) {
        if (source === null)
          return { ...trial, ...(await inputsOf(runId, { dag, parameters, times: run.times }, deps)) }
        const { head } = source
        if (head.dagId !== dag.dagId)
          await requireUsable([{ kind: 'dag', name: head.dagId }], await findTeams(), deps.store)
        const inherited = head.context && inheritedValues(head.context, source.plan, dag.plan)
        const asked = {
          dag,
          times: run.times ?? inheritTimes(head),
          parameters: { ...inherited, ...parameters },
        }
        const inputs = await inputsOf(runId, asked, deps)
        const isSameWork =
          !isDraft &&
          head.dagId === dag.dagId &&
          asked.times?.due_at === head.context?.due_at &&
          isSameValues(head.context?.parameters ?? {}, inputs.context?.parameters ?? {})
        const origin = inheritOrigin(
          replaced === null
            ? { kind: 'partial', source: head, isSameWork }
            : { kind: 'replacement', source: head },
        )
        const datasets = replaced
          ? await keepPins(inputs.datasets, dag.plan, head, deps.store)
          : inputs.datasets
        return { ...origin, ...trial, ...inputs, datasets }
      },
    },
    deps,
  )
  await requireReader(listPinnedObjects(planned.given.datasets), deps)
  return { ...planned, replaced }
}

/** A value that was only the default is not inherited, or an edit of that default would have no effect. */
function inheritedValues(
  { parameters, form, ...times }: RunContext,
  earlier: DagPlan,
  present: DagPlan,
): JsonObject {
  const defaultsOf = (plan: DagPlan): JsonObject => {
    const { context } = bindParameters(plan.parameters ?? [], {}, times)
    return spellParameters(context.parameters, context.form)
  }
  const [were, are] = [defaultsOf(earlier), defaultsOf(present)]
  const declared = new Set(present.parameters?.map(({ name }) => name))
  return Object.fromEntries(
    Object.entries(spellParameters(parameters, form)).filter(([name, value]) => {
      const takesDefault = Object.hasOwn(are, name) && isDeepStrictEqual(value, were[name])
      return declared.has(name) && value !== null && !takesDefault
    }),
  )
}

/** As `submitRun`. The files are taken first, since the engine may start the run as soon as it exists. */
export async function submitSelection(
  submission: Submission & Pick<SelectedRun, 'replaces'>,
  selection: RunSelection,
  deps: Deps & MaterializeDeps,
): Promise<Awaited<ReturnType<typeof submitRun>> & { readonly sourceId?: string }> {
  const runId = submission.runId ?? deps.newId()
  const { sourceId, given, settled, replaced } = await planSelection(runId, submission, selection, deps)
  if (sourceId === null) return submitRun({ ...submission, runId, part: { selection, settled } }, deps)
  const origin = replaced === null ? {} : await standInFor(replaced, submission.dag.plan, deps)
  const { pool = origin.pool, priority = origin.priority } = submission
  await materializeTaken(submission.dag.plan, settled, deps)
  // If this process dies before the run is stored, retention finds the folder by this note.
  await deps.store.noteLooseFile({ kind: 'run', key: runId })
  let mayExist = false
  try {
    const taken = await takeOutputs({ runId, sourceId, plan: submission.dag.plan, settled }, deps.artifacts)
    mayExist = true
    const part = { selection, settled: taken }
    // Its children read what the operators that it takes have written.
    const written = taken.flatMap(({ result }) =>
      result.datasets ? Object.entries(pinsOfWrites(result.datasets)) : [],
    )
    const datasets = { ...given.datasets, ...toPinNotes('written', Object.fromEntries(written)) }
    const submitted = await submitRun(
      { ...given, ...origin, ...submission, pool, priority, runId, part, inputs: { ...given, datasets } },
      deps,
    )
    mayExist = submitted.head.id === runId
    return submitted.isNew ? { ...submitted, sourceId } : submitted
  } catch (error) {
    // After any other failure the database may have stored the run.
    if (isAppError(error) && ['LIMIT_OPEN_RUNS', 'CONFLICT_IDEMPOTENCY_KEY'].includes(error.code))
      mayExist = false
    throw error
  } finally {
    // Another request may be using an id that was given, so its folder is left to retention.
    if (!mayExist && submission.runId === undefined) await openFolder(deps.artifacts, 'runs').delete(runId)
  }
}
