/** Chooses the outcome that matters for a request that names none. */
import {
  findKeptOutcome,
  listOutcomes,
  type DatasetPreviewView,
  type ProblemView,
  type TrainBody,
} from '@celeriac/contracts'
import type { JsonObject } from '@celeriac/core'
import { comparisonAlgorithm } from '@celeriac/dag'
import { problemOf } from './training-problems.ts'
import type { Training } from './training.ts'

interface PositiveSources {
  readonly readSample: () => Promise<DatasetPreviewView>
  /** The deployment of the model's serving version, if it has one. */
  readonly readServed: () => Promise<JsonObject | undefined>
}

/** Programs read the probability of such a label as that of "yes", however common it is. */
const meansYes = /^(-?\d+|y|yes|t|true|pos|positive)$/i

/** Returns null if the trainer's own rule stands, which takes the label that sorts last. */
export async function choosePositive(
  { deploy, evaluate }: TrainBody,
  { trainer, target, params }: Training,
  { readSample, readServed }: PositiveSources,
): Promise<{ readonly label: string; readonly notice: ProblemView } | null> {
  const isNamed =
    params['pre_value'] !== undefined ||
    params['rare_positive'] !== undefined ||
    (typeof evaluate === 'object' && ['pre_value', 'threshold'].some((name) => name in evaluate.params))
  if (isNamed || params['task'] === 'regression' || !('pre_value' in trainer.params.properties)) return null
  const outcomes = listOutcomes(await readSample(), target)
  const [rarer, other] = outcomes
  if (rarer === undefined || other === undefined) return null
  const last = rarer.isLast ? rarer : other
  const served = await readServed()
  const kept = findKeptOutcome(outcomes, served)
  // A threshold in a request of an earlier release was chosen for the label that sorts last.
  const mayChoose =
    trainer.algo_name === comparisonAlgorithm ||
    (deploy?.threshold === undefined && !meansYes.test(last.label))
  const { label } = kept ?? (mayChoose ? rarer : last)
  if (label === last.label) return null
  const reason = kept === undefined ? 'it is the rarer label' : 'the serving version has it too'
  const message = `probabilities, precision and recall are those of ${JSON.stringify(label)}, because ${reason}; to choose otherwise, set params.positive (--positive)`
  return {
    label,
    notice: problemOf('warning', { code: 'positive_chosen', path: 'target', message, suggestion: null }),
  }
}
