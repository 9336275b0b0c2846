import { requests, type ApiRequest, type BodyOf } from '@celeriac/client'
import type { DagView, RunView } from '@celeriac/contracts/http'
import { spellParameters, type JsonObject, type ValueForm } from '@celeriac/core'

export type Declaration = NonNullable<DagView['parameters']>[number]

/** Values by name. Those that were typed are texts, which the server reads by the declared type. */
export type RunValues = Readonly<Record<string, unknown>>

/** Reads a version of a DAG, or the newest one. */
export const dagRequest = (dag: string, version: number | null): ApiRequest<DagView> =>
  version === null ? requests.getDag(dag) : requests.getDagVersion(dag, version)

/** An empty field gives no value, unless it held the default of a text: then the empty text is what was meant. */
export const valuesToSend = (declared: readonly Declaration[], values: RunValues): RunValues =>
  Object.fromEntries(
    declared
      .filter(({ name }) => Object.hasOwn(values, name))
      .filter(
        ({ name, type, default: usual }) => values[name] !== '' || (type === 'string' && usual !== undefined),
      )
      .map(({ name }) => [name, values[name]]),
  )

/** The values of a run or schedule, in a way that keeps 1.0 and long integers when they are shown or sent again. */
export const spellValues = (
  context: { readonly parameters?: unknown; readonly form?: unknown } | null | undefined,
): RunValues => spellParameters((context?.parameters ?? {}) as JsonObject, context?.form as ValueForm)

export const spellDefault = ({ default: value, default_form: form }: Declaration): unknown =>
  spellValues({ parameters: { value }, form: { each: form } })['value']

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
  return Object.fromEntries(entries) as NonNullable<BodyOf<'runDag'>['parameters']>
}
