import type { DagPlan, PlanOperator } from '@celeriac/core'

const isJoin = ({ algoName, params: { query } }: PlanOperator): boolean =>
  algoName === 'algo_local_join' ||
  (algoName === 'algo_local_sql' && typeof query === 'string' && /\bjoin\b/i.test(query))

/** Whether a source reaches a join only on the right. A sample of it would lose matches that a run finds. */
export function feedsLookup({ operators }: DagPlan, source: PlanOperator): boolean {
  if (source.inputs.length > 0) return false
  const reached = new Set([source.ordinal])
  for (const ordinal of reached)
    for (const next of operators[ordinal]?.downstream ?? [])
      if (operators[next]?.inputs.some(({ from }) => from === ordinal)) reached.add(next)
  return operators.filter(isJoin).some(({ inputs }) => {
    const ports = inputs.filter(({ from }) => reached.has(from)).map(({ port }) => port)
    return ports.length > 0 && !ports.includes(0)
  })
}
