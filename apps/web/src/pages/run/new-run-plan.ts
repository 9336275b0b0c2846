import type { BodyOf } from '@celeriac/client'
import type { DagView, RunPlanView, RunView } from '@celeriac/contracts/http'
import { api } from '../../api/client.ts'
import { spellDefault, type Declaration, type RunValues } from '../../run/start/run-values.ts'

export const runParts = ['from', 'to', 'only'] as const
export type RunPart = (typeof runParts)[number]

/** What a new run that follows another one runs. `rest` is all that has not succeeded, or has changed since. */
export type Scope =
  { readonly kind: 'all' | 'rest' } | { readonly kind: RunPart; readonly operators: readonly string[] }

type Body = BodyOf<'runDag'>
export interface PlannedRun {
  readonly selection: Pick<Body, RunPart>
  readonly plan: RunPlanView
}

/** An emptied field gets its default explicitly. If it were left out, it would inherit the old value. */
export function editedValues(run: RunView, declared: readonly Declaration[], edits: RunValues) {
  const times: RunValues = run.context ?? {}
  const entries = declared
    .filter(({ name }) => Object.hasOwn(edits, name))
    .map((declaration) => {
      const { name, type, default_from: time } = declaration
      const fallback = time === undefined ? (type === 'string' ? '' : spellDefault(declaration)) : times[time]
      return [name, edits[name] === '' ? (fallback ?? '') : edits[name]]
    })
  return Object.fromEntries(entries) as NonNullable<Body['parameters']>
}

/** The operator `ID.when` evaluates the condition of `ID`, and runs whenever that does. */
const withoutGuard = (id: string, dag: DagView): string => {
  const guarded = id.replace(/\.when$/, '')
  return dag.operators.some((operator) => operator.id === guarded) ? guarded : id
}

export async function planNewRun(run: RunView, dag: DagView, scope: Scope, body: Body): Promise<PlannedRun> {
  const planWith = async (selection: PlannedRun['selection']): Promise<PlannedRun> => ({
    selection,
    plan: await api.planDagRun(dag.id, { ...body, ...selection }),
  })
  if ('operators' in scope) return planWith({ [scope.kind]: scope.operators })
  if (scope.kind === 'all') return planWith({})
  const done = new Map(
    run.operators
      .filter(
        ({ state, reuse }) => (state === 'succeeded' || state === 'skipped') && reuse?.kind !== 'left_out',
      )
      .map(({ id, algo_name: algorithm }) => [id, algorithm]),
  )
  const open = dag.operators.filter(({ id, algo_name: algorithm }) => done.get(id) !== algorithm)
  const planFrom = (ids: readonly string[]): Promise<PlannedRun> =>
    planWith(ids.length === 0 ? {} : { from: [...new Set(ids.map((id) => withoutGuard(id, dag)))] })
  // Starting from the first open operators selects the others too, and keeps the request small.
  const openIds = new Set(open.map(({ id }) => id))
  const from = open.filter(({ upstream }) => !upstream.some((id) => openIds.has(id))).map(({ id }) => id)
  const first = await planFrom(from)
  // The fix may be upstream of the failure. Reusing that operator's old outputs would repeat the failure.
  const changed = first.plan.operators.filter(({ changes }) => changes.length > 0).map(({ id }) => id)
  return changed.length === 0 ? first : planFrom([...from, ...changed])
}
