import type { DagSummaryView, DagView, ListedDagView } from '@celeriac/contracts'
import type { DagListItem, DagPlan, DagVersionRecord, ListedDag, Parameter } from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'

export const dagSummaryView = (dag: DagListItem): DagSummaryView => ({
  id: dag.dagId,
  name: dag.name,
  version: dag.version,
  content_hash: dag.contentHash,
  created_at: isoOf(dag.createdAt),
})

export const listedDagView = ({ lastRun, ...dag }: ListedDag): ListedDagView => ({
  ...dagSummaryView(dag),
  last_run:
    lastRun === null ? null : { id: lastRun.id, state: lastRun.state, created_at: isoOf(lastRun.createdAt) },
})

export const dagView = (dag: DagVersionRecord): DagView => ({
  ...dagSummaryView(dag),
  source: dag.source,
  document: dag.document,
  operators: operatorViews(dag.plan),
  ...(dag.plan.parameters && { parameters: dag.plan.parameters.map(parameterView) }),
})

const parameterView = ({
  isRequired,
  defaultFrom,
  ...terms
}: Parameter): NonNullable<DagView['parameters']>[number] => ({
  ...terms,
  required: isRequired,
  default_from: defaultFrom,
})

const operatorViews = (plan: DagPlan): DagView['operators'] =>
  plan.operators.map((operator) => ({
    id: operator.id,
    algo_name: operator.algoName,
    task: operator.task === undefined ? null : { ...operator.task, args: [...operator.task.args] },
    executor: operator.executor,
    params: operator.params,
    upstream: operator.upstream.map((ordinal) => plan.operators[ordinal]?.id ?? String(ordinal)),
    trigger_rule: operator.triggerRule,
    retries: operator.retry.max,
    timeout_s: operator.timeoutMs === null ? null : operator.timeoutMs / 1_000,
  }))
