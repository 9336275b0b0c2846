/** The defaults that keep a training honest. `sdk/testing/training_defaults.py` has the same rules for `Dag.test`. */
import { isMapping, labelOf, type PinnedDefaults, type PlanOperator } from '@celeriac/core'
import type { AlgorithmCatalog } from '../../manifest/algorithm-catalog.ts'

/** Unless they are told their columns, these take all that suit them. */
const takingAllColumns = /^algo_(local|dc)_(standardize|scale|fill_missing|pca)$/
const folding = /^algo_local_(cross_validate|param_search|compare_models)$/

export function findTrainingDefaults(
  operator: PlanOperator,
  operators: readonly PlanOperator[],
  algorithms: AlgorithmCatalog,
): PinnedDefaults {
  const { algoName, params } = operator
  const isUnset = (...names: string[]): boolean => names.every((name) => params[name] == null)
  const isTrainer = (each: PlanOperator): boolean =>
    folding.test(each.algoName) || algorithms.get(each.algoName)?.category === 'train'
  const isRandom = isUnset('keep_copies', 'group_col', 'time_col')
  // Dropping the rows without a label changes no label.
  if (takingAllColumns.test(algoName) && isUnset('columns') && params['strategy'] !== 'drop')
    return findLearners(operator, operators, (learner) => !leavesOut(operator, learner))
  if (algoName === 'algo_local_split_unseen') return isUnset('group_col') ? { keepsCopies: true } : {}
  if (algoName === 'algo_local_split_data') {
    if (!isRandom || (params['split_type'] ?? 1) !== 1 || (params['shuffle'] ?? true) !== true) return {}
    const trains = (each: PlanOperator): boolean => isTrainer(each) || each.algoName.endsWith('_python')
    return { keepsCopies: true, ...findLearners(operator, operators, trains) }
  }
  if (!algoName.startsWith('algo_local_') || !isTrainer(operator)) return {}
  return {
    ...(labelOf(operator) !== undefined && { prepares: true }),
    ...(folding.test(algoName) && isRandom && params['splitting'] !== 'time' && { keepsCopies: true }),
  }
}

function leavesOut({ params }: PlanOperator, learner: PlanOperator): boolean {
  const leftOut: unknown[] = [params['exclude'], params['y_col']].flat()
  return [labelOf(learner), learner.params['weight_col']].every(
    (name) => name == null || leftOut.includes(name),
  )
}

function findLearners(
  start: PlanOperator,
  operators: readonly PlanOperator[],
  isWanted: (learner: PlanOperator) => boolean,
): PinnedDefaults {
  const learners: number[] = []
  const formerNames = new Map<string, string>()
  const reached = new Set(start.downstream)
  // The loop also visits the operators that it adds.
  for (const ordinal of reached) {
    const operator = operators[ordinal]
    if (operator === undefined) continue
    if (labelOf(operator) !== undefined && isWanted(operator)) learners.push(ordinal)
    const { rename = null } = operator.params
    for (const [old, name] of Object.entries(isMapping(rename) ? rename : {}))
      if (typeof name === 'string') formerNames.set(name, formerNames.get(old) ?? old)
    for (const next of operator.downstream) reached.add(next)
  }
  if (learners.length === 0) return {}
  return { learners, ...(formerNames.size > 0 && { formerNames: Object.fromEntries(formerNames) }) }
}
