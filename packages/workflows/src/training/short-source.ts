import type { JsonValue } from '@celeriac/core'
import { type AlgorithmCatalog, dumpCompactDagDocument, shortEdgePorts } from '@celeriac/dag'
import type { Step } from './training-steps.ts'

/**
 * The DAG of `documentOf` as a person would write it: a line for each operator, short edges, no canvas data.
 *
 * The long form is the one that is registered. Idempotency keys and scheduled DAGs know a request by that document, so its
 * spelling must not change.
 */
export function shortSource(
  name: string,
  steps: readonly Step[],
  algorithms: Pick<AlgorithmCatalog, 'get'>,
): string {
  const edge = (source: Step, target: Step, { port, fromPort }: Step['inputs'][number]): JsonValue => {
    const [from, to] = [algorithms.get(source.algorithm), algorithms.get(target.algorithm)]
    const [pair, another] = from === undefined || to === undefined ? [] : shortEdgePorts(from, to)
    if (another === undefined && pair?.output.index === fromPort && pair.input.index === port)
      return target.id
    return { target: target.id, source_index: fromPort, ...(port !== 0 && { target_index: port }) }
  }
  const edgesOf = (source: Step): JsonValue[] =>
    steps.flatMap((target) =>
      target.inputs.filter(({ from }) => from === source.id).map((input) => edge(source, target, input)),
    )
  return dumpCompactDagDocument({
    name,
    dag: {
      operator_list: steps.map(({ id }) => id),
      operator_rels: Object.fromEntries(
        steps.map((step) => [step.id, edgesOf(step)] as const).filter(([, edges]) => edges.length > 0),
      ),
      operator_details: Object.fromEntries(
        steps.map(({ id, algorithm, params }) => [
          id,
          { algo_name: algorithm, ...(Object.keys(params).length > 0 && { params }) },
        ]),
      ),
    },
  })
}
