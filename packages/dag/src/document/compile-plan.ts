import type { DagPlan, PlanInput, PlanOperator } from '@celeriac/core'
import { pythonStepAlgorithm } from '../steps/python-step.ts'
import { listStepConnectionParams } from '../steps/step-connections.ts'
import type { CheckedEdge, CheckedOperator } from './checks/operator.ts'

/** The plan of a document without errors: neighbours by ordinal, in the order of operator_list. */
export function compilePlan(
  operators: ReadonlyMap<string, CheckedOperator>,
  inputs: ReadonlyMap<CheckedOperator, readonly PlanInput[]>,
  edges: readonly CheckedEdge[],
  cached: ReadonlySet<CheckedOperator>,
): DagPlan {
  const checked = [...operators.values()]
  const sources = checked.map((): number[] => [])
  for (const { from, to } of edges) sources[to.ordinal]?.push(from.ordinal)
  const upstream = sources.map(distinct)
  const downstream = checked.map((): number[] => [])
  // Ordinals ascend here, so every list of downstream operators comes out sorted.
  for (const [ordinal, ordinals] of upstream.entries()) {
    for (const source of ordinals) downstream[source]?.push(ordinal)
  }
  // Only tables that an operator reads, or that a `run` names as its output, are appended.
  const readPorts = checked.map(({ wait }) => (wait?.kind === 'run' && wait.output !== undefined ? [0] : []))
  for (const { from, fromPort, isOrder } of edges)
    if (!isOrder && from.forEach !== null) readPorts[from.ordinal]?.push(fromPort)
  return {
    operators: checked.map((operator, ordinal): PlanOperator => ({
      ordinal,
      id: operator.id,
      algoName: operator.manifest?.algo_name ?? operator.algoName,
      ...(operator.task === null ? {} : { task: operator.task }),
      ...(operator.wait !== null && { wait: operator.wait }),
      ...(operator.skipsOnTimeout && { onTimeout: 'skip' }),
      ...(operator.forEach !== null && {
        forEach: { ...operator.forEach, tablePorts: distinct(readPorts[ordinal] ?? []) },
      }),
      ...(operator.allowsFailure && { allowFailure: true }),
      ...(operator.lock !== null && { lock: operator.lock }),
      executor: operator.executor,
      ...(operator.platform === null ? {} : { platform: operator.platform }),
      ...(operator.resources && { resources: operator.resources }),
      ...(operator.conf && { conf: operator.conf }),
      ...findConnectionParams(operator),
      params: operator.params,
      ...(operator.form !== null && { form: operator.form }),
      ...(operator.templates !== null && { templates: operator.templates }),
      inputs: inputs.get(operator) ?? [],
      ...(cached.has(operator) && { cache: true }),
      ...(operator.materializes && { materialize: true }),
      ...(operator.silence.length > 0 && { silence: operator.silence }),
      ...(operator.sensitivity !== null && { sensitivity: operator.sensitivity }),
      upstream: upstream[ordinal] ?? [],
      downstream: downstream[ordinal] ?? [],
      triggerRule: operator.triggerRule,
      retry: operator.retry,
      timeoutMs: operator.timeoutMs,
    })),
  }
}

function findConnectionParams({ manifest, params }: CheckedOperator): Pick<PlanOperator, 'connectionParams'> {
  const connectionParams =
    manifest?.algo_name === pythonStepAlgorithm
      ? listStepConnectionParams(params)
      : Object.keys(params).filter(
          (name) => manifest?.params.properties[name]?.['x-connection'] === true && params[name] !== null,
        )
  return connectionParams.length === 0 ? {} : { connectionParams }
}

const distinct = (numbers: readonly number[]): number[] =>
  numbers.length < 2 ? numbers.slice() : [...new Set(numbers)].toSorted((a, b) => a - b)
