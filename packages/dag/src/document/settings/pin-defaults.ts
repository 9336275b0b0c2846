/**
 * Writes the defaults that affect results into the plan. A worker's reading of an absent parameter never changes, so a stored
 * version computes what it did.
 */
import { isMapping, type JsonObject, type JsonValue, type PlanOperator } from '@celeriac/core'
import type { AlgorithmCatalog } from '../../manifest/algorithm-catalog.ts'
import { pythonStepAlgorithm } from '../../steps/python-step.ts'
import type { Frames } from './read-frames.ts'
import { findTrainingDefaults } from './training-defaults.ts'

const deployers = new Set(['algo_local_model_deploy', 'algo_dc_model_deploy'])

/** A reference may bring any condition. */
const mayNegate = (conditions: JsonValue | undefined): boolean =>
  /"op":"(!=|not_in|\$\{\{)|^\[?"\$\{\{/.test(JSON.stringify(conditions ?? null))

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
  const known = algorithms.get(algoName)?.params.properties ?? {}
  if (known['keep_missing']?.['deprecated'] === true && mayNegate(params['conditions']))
    return { keep_missing: true }
  return known['rare_positive'] === undefined ? {} : { rare_positive: true }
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
    const defaults = findTrainingDefaults(operator, operators, algorithms)
    return {
      ...operator,
      ...(missing.length > 0 && { params: { ...operator.params, ...Object.fromEntries(missing) } }),
      ...(Object.keys(defaults).length > 0 && { defaults }),
    }
  })
