import { pythonStepAlgorithm } from '../../steps/python-step.ts'
import { listStepConnectionParams, logsToMlflow } from '../../steps/step-connections.ts'
import { show } from '../../values/show-value.ts'
import type { CheckedOperator } from '../checks/operator.ts'
import type { DagSetting } from './dag-setting.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import type { YamlEntry } from '../yaml/yaml-tree.ts'
import { yaml11Value } from '../../values/yaml11-values.ts'

export function readCache(setting: DagSetting | undefined, problems: ProblemList): boolean {
  if (setting === undefined) return false
  const value = yaml11Value(setting.node.value, ['boolean'])
  if (typeof value === 'boolean') return value
  const message = `cache must be true or false, got ${show(value)}`
  problems.add({ code: 'invalid_value', message, path: setting.path })
  return false
}

/** The operators that ask for the cache, by a key of their own or by that of the DAG. */
export function cachedOperators(
  shape: { readonly cache: boolean; readonly details: ReadonlyMap<string, YamlEntry> },
  operators: ReadonlyMap<string, CheckedOperator>,
  problems: ProblemList,
): ReadonlySet<CheckedOperator> {
  const cached = new Set<CheckedOperator>()
  for (const operator of operators.values()) {
    const details = shape.details.get(operator.id)?.node
    const node = details?.kind === 'mapping' ? details.entries.get('cache')?.node : undefined
    if (node === undefined || node.value === null) {
      // Data behind a connection may have changed, so only the operator's own key turns the cache on.
      const readsOutside =
        operator.manifest?.algo_name === pythonStepAlgorithm &&
        listStepConnectionParams(operator.params).length > 0
      // The same holds for a sensitive operator, which usually fetches a token that expires.
      const mayBeStale = readsOutside || operator.sensitivity === 'all'
      if (shape.cache && !mayBeStale && obstacleOf(operator) === null) cached.add(operator)
      continue
    }
    const path = [...operator.path, 'cache']
    if (!readCache({ node, path }, problems)) continue
    const obstacle = obstacleOf(operator)
    if (obstacle === null) cached.add(operator)
    else if (operator.kind === 'algo_name' || operator.kind === 'task') {
      const message = `cache cannot be used here, because ${obstacle}; remove it`
      problems.add({ code: 'invalid_value', message, path, atKey: true })
    }
  }
  return cached
}

/** The worker has the last word, since it knows the manifest and the parameters at the time of the run. */
function obstacleOf({ kind, manifest, params }: CheckedOperator): string | null {
  if (kind === 'task') return 'a Celery task may have side effects'
  if (kind !== 'algo_name') return `${kind} has no outputs to reuse`
  if (manifest?.category === 'deploy') return 'deploying or writing is a side effect'
  if (manifest?.algo_name === pythonStepAlgorithm && logsToMlflow(params))
    return 'logging to MLflow is a side effect'
  return manifest?.deterministic === false ? `${manifest.algo_name} is not deterministic` : null
}
