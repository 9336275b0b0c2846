/**
 * Writes the defaults that affect results into the plan. A worker's reading of an absent parameter never changes, so a stored
 * version computes what it did.
 */
import { isMapping, type JsonObject, type PlanOperator } from '@celeriac/core'
import type { AlgorithmCatalog } from '../../manifest/algorithm-catalog.ts'
import { pythonStepAlgorithm } from '../../steps/python-step.ts'
import type { Frames } from './read-frames.ts'

const deployers = new Set(['algo_local_model_deploy', 'algo_dc_model_deploy'])

function findDefaults(
  { algoName, params }: PlanOperator,
  frames: Frames,
  algorithms: AlgorithmCatalog,
): JsonObject {
  if (deployers.has(algoName)) return { require_inputs: true }
  if (algoName === pythonStepAlgorithm) {
    const { outputs } = params
    const isTrainer =
      Array.isArray(outputs) && outputs.some((port) => isMapping(port) && port['type'] === 'Model')
    return { ...(isTrainer && { list_answers: true }), frames }
  }
  return algorithms.get(algoName)?.params.properties['rare_positive'] === undefined
    ? {}
    : { rare_positive: true }
}

/** `frames` is the DAG's setting, if it has one. */
export const pinDefaults = (
  operators: readonly PlanOperator[],
  frames: Frames | null,
  algorithms: AlgorithmCatalog,
): PlanOperator[] =>
  operators.map((operator) => {
    const missing = Object.entries(findDefaults(operator, frames ?? 'pandas', algorithms)).filter(
      ([name]) => operator.params[name] == null,
    )
    return missing.length === 0
      ? operator
      : { ...operator, params: { ...operator.params, ...Object.fromEntries(missing) } }
  })
