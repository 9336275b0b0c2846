/** Decides on which output ports an operator may store a large table as Arrow (ADR 0063). */
import type { DagPlan, PlanOperator, Run } from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { isBuiltinAlgorithm } from '../dags/builtin-algorithms.ts'
import { findWrittenPorts, type TableViewMode } from './view-ports.ts'

/** A Python step counts, because the worker's own Python reads and writes its tables. */
const isOurs = ({ algoName, executor, forEach, itemOf }: PlanOperator): boolean =>
  executor === 'local' && forEach === undefined && itemOf === undefined && isBuiltinAlgorithm(algoName)

/** The reader's worker writes the Parquet file, so that reader must run whenever the writer has succeeded. */
const alwaysFollows = ({ upstream, guard, triggerRule }: PlanOperator): boolean =>
  upstream.length === 1 && guard === undefined && triggerRule === 'all_success'

/** The receipts of `write_sql` compare hashes across reruns, and the hash of a table or its view depends on its form. */
function addReceiptPorts({ operators }: DagPlan, written: Set<number>[]): void {
  const readers = new Set(operators.filter(({ algoName }) => algoName === 'algo_local_write_sql'))
  for (const reader of readers)
    for (const { from, fromPort } of reader.inputs) {
      written[from]?.add(fromPort)
      const source = operators[from]
      // A built-in algorithm may give a view of its input, or pass it on.
      if (source && source.algoName !== 'algo_local_python') readers.add(source)
    }
}

/** Lists, by ordinal, the ports that may be Arrow, each with a reader that allows it. */
function findArrowPorts(plan: DagPlan, algorithms: AlgorithmCatalog) {
  const written = findWrittenPorts(plan, algorithms, isOurs)
  addReceiptPorts(plan, written)
  const found = plan.operators.map((): { readonly port: number; readonly reader: number }[] => [])
  for (const reader of plan.operators)
    for (const { from, fromPort: port } of reader.inputs)
      if (!written[from]?.has(port) && (plan.hasFilesOnDemand === true || alwaysFollows(reader)))
        found[from]?.push({ port, reader: reader.ordinal })
  return found
}

/**
 * Returns the engine's `arrowPorts`, which gives undefined while a stock Celery worker may run operators. Like views, Arrow is
 * not for a child run, whose plan does not show who reads its output. A dry run may leave out any reader.
 */
export function createArrowPorts(
  algorithms: AlgorithmCatalog,
  mode: TableViewMode,
  workers: { readonly readViews: boolean },
): (run: Pick<Run, 'head' | 'plan' | 'tasks'>, operator: PlanOperator) => readonly number[] | undefined {
  const known = new WeakMap<DagPlan, ReturnType<typeof findArrowPorts>>()
  return ({ head, plan, tasks }, operator) => {
    if (mode === 'never' || (mode === 'auto' && !workers.readViews)) return undefined
    if (head.parent || head.isDryRun || operator.materialize || !isOurs(operator)) return undefined
    if (!known.has(plan)) known.set(plan, findArrowPorts(plan, algorithms))
    // A partial run has skipped the operators that it leaves out.
    const read = known
      .get(plan)
      ?.[operator.ordinal]?.filter(({ reader }) => tasks[reader]?.state === 'pending')
    return [...new Set(read?.map(({ port }) => port))]
  }
}
