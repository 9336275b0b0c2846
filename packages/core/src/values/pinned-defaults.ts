import type { JsonObject, JsonValue } from '../encoding/json.ts'
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import type { RunHead } from '../runs/run.ts'
import { filledOperator } from './resolved-operator.ts'

const textsIn = (...values: (JsonValue | undefined)[]): string[] =>
  values.flat().filter((each) => typeof each === 'string')

/** Python operators call their label `target`. */
export const labelOf = ({ algoName, params }: PlanOperator): string | undefined =>
  textsIn(params[algoName.endsWith('_python') ? 'target' : 'y_col'])[0]

/**
 * Adds the operator's pinned defaults to the pins that its worker gets, under the key `defaults`. Older workers ignore
 * that key. The labels are looked up here, because a learner may take its own from a parameter of the run.
 */
export function withPinnedDefaults(
  pins: RunHead['datasets'],
  { defaults }: PlanOperator,
  { plan, head }: { readonly plan: DagPlan; readonly head: Pick<RunHead, 'id' | 'context'> },
): RunHead['datasets'] {
  if (defaults === undefined) return pins
  const learners = (defaults.learners ?? [])
    .flatMap((ordinal) => plan.operators[ordinal] ?? [])
    .map((learner) => filledOperator(learner, head))
  const formerNames = new Map(Object.entries(defaults.formerNames ?? {}))
  const namesHere = (names: readonly string[]): string[] => [
    ...new Set(names.map((name) => formerNames.get(name) ?? name)),
  ]
  const features = learners.map(({ params }) => params['x_cols'])
  const sent: JsonObject = {
    ...(learners.length > 0 && {
      labels: namesHere(textsIn(...learners.map(labelOf))),
      weights: namesHere(textsIn(...learners.map(({ params }) => params['weight_col']))),
      features: features.every(Array.isArray) ? namesHere(textsIn(...features)) : null,
    }),
    ...(defaults.keepsCopies && { keeps_copies: true }),
    ...(defaults.prepares && { prepares: true }),
  }
  return { ...pins, defaults: sent }
}
