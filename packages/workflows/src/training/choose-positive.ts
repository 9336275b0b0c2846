/** Chooses the outcome that matters for a request that names none. */
import {
  findKeptOutcome,
  listOutcomes,
  type DatasetPreviewView,
  type ProblemView,
  type TrainBody,
} from '@celeriac/contracts'
import { isMapping, type JsonObject } from '@celeriac/core'
import { comparisonAlgorithm } from '@celeriac/dag'
import { problemOf } from './training-problems.ts'
import type { Training } from './training.ts'

interface PositiveSources {
  readonly readSample: () => Promise<DatasetPreviewView>
  /** The deployment of the model's serving version, if it has one. */
  readonly readServed: () => Promise<JsonObject | undefined>
}

interface PositiveChoice {
  /** Absent if the trainer's own rule stands, which takes the label that sorts last. */
  readonly label?: string
  readonly notice: ProblemView
}

/** Between balanced labels, new rows would otherwise change the choice. `learning/training.py` has the same share. */
const rareShare = 0.45

/** Only a comparison and `rare_positive` change the label, because programs rely on the probabilities of other requests. */
export async function choosePositive(
  { evaluate }: TrainBody,
  { trainer, target, params }: Training,
  { readSample, readServed }: PositiveSources,
): Promise<PositiveChoice | null> {
  const isNamed =
    params['pre_value'] != null ||
    params['rare_positive'] === false ||
    (isMapping(params['params']) && params['params']['pre_value'] != null) ||
    (typeof evaluate === 'object' && 'pre_value' in evaluate.params)
  if (isNamed || params['task'] === 'regression' || !('pre_value' in trainer.params.properties)) return null
  const mayChoose = trainer.algo_name === comparisonAlgorithm || params['rare_positive'] === true
  // Busy decoders must not refuse a request that needs the sample only for a warning.
  const sample = await (mayChoose ? readSample() : readSample().catch(() => null))
  const outcomes = sample === null ? [] : listOutcomes(sample, target)
  const last = outcomes.find(({ isLast }) => isLast)
  if (last === undefined) return null
  const usual = outcomes.find(({ share }) => share < rareShare) ?? last
  const kept = findKeptOutcome(outcomes, await readServed())
  const { label } = kept ?? usual
  if (label === last.label && usual === last) return null
  if (mayChoose) {
    const reason = kept === undefined ? 'it is the rarer label' : 'the serving version has it too'
    return { label, notice: describeChoice('positive_chosen', label, `because ${reason}`) }
  }
  return {
    notice:
      kept === undefined || kept === last
        ? describeChoice('positive_is_common', last.label, `although ${JSON.stringify(usual.label)} is rarer`)
        : describeChoice(
            'positive_differs',
            last.label,
            `but the serving version gives those of ${JSON.stringify(label)}`,
          ),
  }
}

function describeChoice(code: string, label: string, clause: string): ProblemView {
  const message = `probabilities, precision and recall are those of ${JSON.stringify(label)}, ${clause}; name the outcome that matters with params.positive (--positive)`
  return problemOf('warning', { code, path: 'target', message, suggestion: null })
}
