import type { PlannedEffectView as Effect, RunPlanView } from '@celeriac/contracts/http'
import { stringifyDecoded } from '@celeriac/core'
import { useRef, useState } from 'react'
import { api, ApiError, requests } from '../api/client.ts'
import { queryClient, readQuery, refresh } from '../api/queries.ts'
import { useEditor, type TrialScope } from '../canvas/editor-state.ts'
import { show } from '../canvas/commands/navigate.ts'
import { dueToSend } from '../run/start/due-field.tsx'
import { useRunKey } from '../run/start/run-key.ts'
import { spellValues, valuesToSend, type RunValues } from '../run/start/run-values.ts'
import { problemText } from '../text/server-text.ts'
import { prepareTrial, type PreparedTrial } from './prepare-trial.ts'
import { definitionOf, findSourceRun } from './trial-results.ts'
import type { Trials } from './use-trials.ts'

interface PlannedTrial extends PreparedTrial {
  readonly values: RunValues | null
  /** The run to take upstream outputs from. Without it, the server chooses one. */
  readonly reuse?: string
  /** The user has asked for its effects. Any other trial is a dry run. */
  readonly isReal?: boolean
}

/** A question that must be answered before the trial starts. */
export type TrialQuestion =
  | { readonly kind: 'values'; readonly trial: PreparedTrial; readonly given: RunValues }
  /** `effects` is null if the plan does not list them, as with an older scheduler. */
  | { readonly kind: 'effects'; readonly trial: PlannedTrial; readonly effects: readonly Effect[] | null }
  | {
      readonly kind: 'noInputs'
      readonly trial: PlannedTrial
      readonly operator: string
      readonly why: ApiError
    }

export interface TrialStarter {
  readonly start: (scope: TrialScope) => void
  readonly question: TrialQuestion | null
  /** Continues after the values were entered, or with another scope. */
  readonly plan: (trial: PreparedTrial, values: RunValues | null) => void
  readonly confirm: (choice: { readonly isReal: boolean; readonly isRemembered: boolean }) => void
  /** The due time of the trials, as it was typed. It is kept from one trial to the next. */
  readonly due: string
  readonly setDue: (due: string) => void
  /** The first error in the document that keeps the trial from starting. */
  readonly obstacle: string | null
  readonly error: unknown
  readonly dismiss: () => void
}

const hasCode = (error: unknown, code: string): error is ApiError =>
  error instanceof ApiError && error.code === code

/** Starts trial runs of the open document: validate, ask for values, plan, ask about side effects, submit. */
export function useStartTrial(
  name: string,
  trials: Trials,
  onStarted: (scope: TrialScope) => void,
): TrialStarter {
  const editor = useEditor()
  const runKey = useRunKey()
  const [question, setQuestion] = useState<TrialQuestion | null>(null)
  const [due, setDue] = useState('')
  const [obstacle, setObstacle] = useState<string | null>(null)
  const [error, setError] = useState<unknown>(null)
  /** For each effect that is not asked about again, whether it is carried out. */
  const choices = useRef(new Map<string, boolean>())
  /** Closing a dialog while its request is under way must not start the trial after all. */
  const isDismissed = useRef(false)

  const attempt = async (work: () => Promise<void>): Promise<void> => {
    if (editor.store.getState().isStartingTrial) return
    editor.set({ isStartingTrial: true })
    isDismissed.current = false
    setObstacle(null)
    setError(null)
    await work().catch(setError)
    editor.set({ isStartingTrial: false })
  }
  const queryOf = ({ scope, values, reuse, isReal }: PlannedTrial) => ({
    name,
    draft: true,
    ...dueToSend(due),
    ...(isReal !== true && { dry_run: true }),
    ...(scope.kind !== 'all' && { [scope.kind]: scope.operator }),
    ...(values !== null && { parameters: JSON.stringify(values) }),
    ...(reuse !== undefined && { reuse }),
  })
  const submit = async (trial: PlannedTrial): Promise<void> => {
    const query = { ...queryOf(trial), numbered: false }
    const { id } = await api.submitRun(trial.text, query, { idempotencyKey: runKey.of([trial.text, query]) })
    runKey.renew()
    // The buttons stay off until the run has loaded, so that the second half of a double click finds them off.
    await queryClient.prefetchQuery(readQuery(requests.getRun(id)))
    editor.set({ runningTrial: id })
    trials.add(id, trial.values)
    setQuestion(null)
    onStarted(trial.scope)
    void refresh('runs')
  }
  /** Prefers the outputs that the canvas shows, as long as they are up to date. */
  const findPlan = async (trial: PlannedTrial): Promise<readonly [PlannedTrial, RunPlanView]> => {
    const { scope, text, document } = trial
    const runs = trials.runs.filter((run) => trial.isReal !== true || run.is_dry_run !== true)
    const source = scope.kind === 'only' ? findSourceRun(runs, document, scope.operator) : undefined
    if (source !== undefined) {
      const named = { ...trial, reuse: source.id }
      const plan = await api.planRun(text, queryOf(named)).catch(() => null)
      if (plan?.operators.every(({ changes }) => changes.length === 0) === true) return [named, plan]
    }
    return [trial, await api.planRun(text, queryOf(trial))]
  }
  /** `confirmed` makes it a real trial. The user is asked again if that has any other effects. */
  const plan = async (
    prepared: PreparedTrial,
    values: RunValues | null,
    confirmed?: readonly Effect[] | null,
  ): Promise<void> => {
    const { scope, text, document, declared, readsInterval } = prepared
    const asked = { scope, text, document, declared, readsInterval, values, isReal: confirmed !== undefined }
    try {
      const [trial, { effects = null }] = await findPlan(asked)
      if (isDismissed.current) return
      if (effects === null)
        return confirmed === null ? await submit(trial) : setQuestion({ kind: 'effects', trial, effects })
      const chosen = effects.map((effect) => choices.current.get(effectKey(effect, trial)))
      const isAgreed =
        confirmed === undefined
          ? chosen.every((choice) => choice === false)
          : effects.every(({ operator_id: id }) => confirmed?.some((each) => each.operator_id === id))
      if (isAgreed) await submit(trial)
      // A real trial cannot reuse dry ones, so it is planned again.
      else if (chosen.every((choice) => choice === true)) await plan(prepared, values, effects)
      else setQuestion({ kind: 'effects', trial, effects })
    } catch (cause) {
      if (isDismissed.current) return
      if (scope.kind === 'only' && hasCode(cause, 'CONFLICT_OUTPUTS_UNAVAILABLE'))
        return setQuestion({ kind: 'noInputs', trial: asked, operator: scope.operator, why: cause })
      if (values !== null && hasCode(cause, 'VALIDATION_PARAMETERS_INVALID'))
        setQuestion({ kind: 'values', trial: prepared, given: values })
      throw cause
    }
  }
  const start = async (scope: TrialScope): Promise<void> => {
    const trial = await prepareTrial(editor, scope)
    if ('obstacle' in trial) {
      const { operator_id: id } = trial.obstacle
      editor.set({ problems: trial.problems })
      setObstacle(problemText(trial.obstacle))
      if (id === undefined) return
      show(editor, id)
      return editor.host.openForm()
    }
    await trials.adopt(name)
    const { values } = trials.kept
    if (trial.declared.length === 0 && !trial.readsInterval && due === '') return plan(trial, null)
    // Trying one step after another keeps the values; only the whole draft asks every time.
    if (scope.kind !== 'all' && values !== null) return plan(trial, valuesToSend(trial.declared, values))
    setQuestion({ kind: 'values', trial, given: values ?? spellValues(trials.runs[0]?.context) })
  }
  return {
    question,
    due,
    setDue,
    obstacle,
    error,
    start: (scope) => void attempt(() => start(scope)),
    plan: (trial, values) => void attempt(() => plan(trial, values)),
    confirm({ isReal, isRemembered }) {
      if (question?.kind !== 'effects') return
      const { trial, effects } = question
      if (isRemembered)
        for (const effect of effects ?? []) choices.current.set(effectKey(effect, trial), isReal)
      void attempt(() => (isReal ? plan(trial, trial.values, effects) : submit({ ...trial, isReal: false })))
    },
    dismiss() {
      isDismissed.current = true
      setQuestion(null)
      setObstacle(null)
      setError(null)
    },
  }
}

/** Values are part of the key, because they can change where an operator writes. */
function effectKey({ operator_id: id }: Effect, { document, values }: PlannedTrial): string {
  const operator = document.operators.get(id)
  return stringifyDecoded([id, operator === undefined ? null : definitionOf(operator), values])
}
