import type {
  ChangedDagView,
  ReplacedVersionView,
  DagSummaryView,
  DagView,
  ListedDagView,
  OperatorTaskView,
} from '@celeriac/contracts'
import {
  hideStoredSecrets,
  type DagAuthorship,
  type DagHead,
  type DagListItem,
  type DagPlan,
  type DagVersionRecord,
  type JsonObject,
  type ListedDag,
  type Parameter,
  type PlanOperator,
} from '@celeriac/core'
import { isoOf } from '@celeriac/runtime'
import { includesInterval, listTimesRead } from '../schedules/times-read.ts'

const authorshipView = ({ author, origin }: DagAuthorship): DagAuthorship => ({
  ...(author !== undefined && { author }),
  ...(origin && { origin }),
})

export const replacedView = (dag: DagListItem): ReplacedVersionView => ({
  version: dag.version,
  ...authorshipView(dag),
})

export const dagHeadView = (head: DagHead): Omit<ChangedDagView, 'version' | 'schedules' | 'notes'> => ({
  id: head.dagId,
  name: head.name,
  // Viewers get it too, and it may quote a secret of its document.
  ...(head.description !== null && { description: hideStoredSecrets(head.description) }),
  ...(head.owner !== null && { owner: head.owner }),
  ...(head.tags.length > 0 && { tags: [...head.tags] }),
  ...(head.project !== null && { project: head.project }),
  ...(head.sourceFile !== null && { source_file: head.sourceFile }),
  ...(head.formerNames.length > 0 && { former_names: head.formerNames.toSorted() }),
  ...(head.archive && { archived: { at: isoOf(head.archive.at), by: head.archive.by } }),
})

export const dagSummaryView = (dag: DagListItem): DagSummaryView => ({
  id: dag.dagId,
  name: dag.name,
  version: dag.version,
  content_hash: dag.contentHash,
  created_at: isoOf(dag.createdAt),
  ...authorshipView(dag),
  ...(dag.publications && {
    publications: dag.publications.map(({ by, at, comment }) => ({
      by,
      at: isoOf(at),
      ...(comment !== undefined && { comment: hideStoredSecrets(comment) }),
    })),
  }),
})

export const listedDagView = ({ lastRun, head, ...dag }: ListedDag): ListedDagView => ({
  ...dagSummaryView(dag),
  ...(head && dagHeadView({ ...head, formerNames: [] })),
  last_run:
    lastRun === null ? null : { id: lastRun.id, state: lastRun.state, created_at: isoOf(lastRun.createdAt) },
})

export const dagView = (dag: DagVersionRecord): DagView => ({
  ...dagSummaryView(dag),
  source: dag.source,
  document: inWrittenOrder(dag),
  operators: operatorViews(dag.plan),
  ...(dag.plan.parameters && { parameters: dag.plan.parameters.map(parameterView) }),
  ...(includesInterval(listTimesRead(dag.plan)) && { reads_interval: true }),
  ...(dag.plan.timeoutMs !== undefined && { timeout_s: dag.plan.timeoutMs / 1_000 }),
})

/** The database sorts keys, but without `operator_list` the order of `operator_details` is that of the operators. */
function inWrittenOrder({ document, plan }: DagVersionRecord): JsonObject {
  const dag = document['dag'] as JsonObject | undefined
  const details = dag?.['operator_details'] as JsonObject | undefined
  if (details === undefined || Array.isArray(dag?.['operator_list'])) return document
  const ordered = plan.operators
    .filter(({ id }) => Object.hasOwn(details, id))
    .map(({ id }) => [id, details[id] ?? null] as const)
  return { ...document, dag: { ...dag, operator_details: Object.fromEntries(ordered) } }
}

export const parameterView = ({
  isRequired,
  defaultFrom,
  defaultForm,
  enumForm: _enumForm,
  ...terms
}: Parameter): NonNullable<DagView['parameters']>[number] => ({
  ...terms,
  required: isRequired,
  ...(defaultForm && { default_form: defaultForm }),
  default_from: defaultFrom,
})

export const operatorKindOf = ({ wait, task }: PlanOperator): NonNullable<OperatorTaskView['kind']> =>
  wait?.kind ?? (task === undefined ? 'algorithm' : 'task')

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
    kind: operatorKindOf(operator),
    ...(operator.wait?.kind === 'run' && { child_dag: operator.wait.dag }),
    ...(operator.forEach && {
      for_each: { list: operator.forEach.list, max_active: operator.forEach.maxActive },
    }),
    ...(operator.allowFailure && { allow_failure: true }),
  }))
