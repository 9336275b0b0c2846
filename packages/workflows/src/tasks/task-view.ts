import { rankingSchema, type TaskResultView, type TaskStageView, type TaskView } from '@celeriac/contracts'
import {
  dependsOnLabel,
  isFinalRunState,
  withoutItems,
  type OperatorTask,
  type PlanOperator,
  type RunRecord,
  type Store,
} from '@celeriac/core'
import { comparisonAlgorithm, type AlgorithmCatalog } from '@celeriac/dag'
import { isoOf, isoOrNull } from '@celeriac/runtime'
import { stageStateOf, taskStatus } from './task-status.ts'

/** Versions of a run that are looked through, newest first; hardly any run registers more. */
const mostVersions = 50

export interface TaskViewDeps {
  readonly store: Pick<Store, 'listModelVersions'>
  readonly algorithms: Pick<AlgorithmCatalog, 'get'>
  /** The scheduler's base path, for URLs of outputs. Default: none. */
  readonly basePath?: string
}

/** A run as a task, with its result when it has one. */
export async function runTaskView(record: RunRecord, deps: TaskViewDeps): Promise<TaskView> {
  const plan = withoutItems(record.plan)
  const run = { ...record, plan, tasks: record.tasks.slice(0, plan.operators.length) }
  const stages = stagesOf(run)
  return {
    ...taskStatus(run, stages),
    run_id: run.id,
    dag_name: run.dagName,
    stages,
    result: run.state === 'succeeded' ? await resultOf(run, deps) : null,
    error: isFinalRunState(run.state) ? errorOf(run) : null,
    created_at: isoOf(run.createdAt),
    started_at: isoOrNull(run.startedAt),
    finished_at: isoOrNull(run.finishedAt),
  }
}

/** In the order of the document. */
export const stagesOf = ({ plan, tasks }: Pick<RunRecord, 'plan' | 'tasks'>): TaskStageView[] =>
  withoutItems(plan).operators.flatMap((operator) => {
    const task = tasks[operator.ordinal]
    return task === undefined ? [] : [stageOf(operator, task)]
  })

const stageOf = (
  { id, algoName, task: plainTask }: Pick<PlanOperator, 'id' | 'algoName' | 'task'>,
  { state, attempt, progress }: Pick<OperatorTask, 'state' | 'attempt' | 'progress'>,
): TaskStageView => ({
  id,
  algo_name: plainTask?.name ?? algoName,
  state: stageStateOf(state),
  attempt,
  progress:
    progress === null ? null : { n: progress.current, total: progress.total, message: progress.message },
})

const categoryOf = ({ algoName }: PlanOperator, { algorithms }: TaskViewDeps): string =>
  algorithms.get(algoName)?.category ?? ''

async function resultOf(run: RunRecord, deps: TaskViewDeps): Promise<TaskResultView> {
  const metrics: Record<string, number> = {}
  let positive: unknown, checked: unknown
  // Training first: numbers of an evaluation are about rows that the model has not seen.
  for (const category of ['train', 'evaluate'])
    for (const operator of run.plan.operators)
      if (categoryOf(operator, deps) === category) {
        const result = run.tasks[operator.ordinal]?.result
        Object.assign(metrics, result?.metrics)
        checked = result?.values?.['checked'] ?? checked
        // A sensitive operator has no metrics here, so its label stays hidden too.
        if (Object.keys(result?.metrics ?? {}).some(dependsOnLabel))
          positive = result?.values?.['positive_label']
      }
  const outputs = run.plan.operators.flatMap((operator) => {
    const isShown = operator.downstream.length === 0 || categoryOf(operator, deps) === 'train'
    const made = isShown ? Object.entries(run.tasks[operator.ordinal]?.result?.outputs ?? {}) : []
    return made.map(([port, { type, uri, rows }]) => ({
      operator_id: operator.id,
      port: Number(port),
      type,
      uri,
      rows: rows ?? null,
      url: `${deps.basePath ?? ''}/api/v1/runs/${run.id}/operators/${encodeURIComponent(operator.id)}/outputs/${port}`,
    }))
  })
  const warnings = run.plan.operators.flatMap(({ id, ordinal }) =>
    (run.tasks[ordinal]?.result?.warnings ?? []).map(({ code, message, columns }) => ({
      operator_id: id,
      code,
      message,
      ...(columns && { columns }),
    })),
  )
  return {
    model: await modelOf(run, deps),
    metrics,
    ...(typeof positive === 'string' && { positive_label: positive }),
    ...(typeof checked === 'string' && { checked }),
    ...readRanking(run),
    outputs,
    ...(warnings.length > 0 && { warnings: warnings.filter(isNoRepeat) }),
    value: null,
  }
}

type ResultWarning = NonNullable<TaskResultView['warnings']>[number]

/** The final fit of a training finds the same faults in the data as the judged one. */
const isNoRepeat = (
  { operator_id: id, code }: ResultWarning,
  _index: number,
  all: readonly ResultWarning[],
): boolean => !all.some((other) => other.code === code && other.operator_id === `final_${id}`)

function readRanking({ plan, tasks }: RunRecord): Pick<TaskResultView, 'ranking'> {
  const operator = plan.operators.findLast(({ algoName }) => algoName === comparisonAlgorithm)
  const result = operator && tasks[operator.ordinal]?.result
  // A sensitive operator has no metrics here, so its ranking stays hidden too.
  if (Object.keys(result?.metrics ?? {}).length === 0) return {}
  const ranking = rankingSchema.safeParse(result?.values?.['ranking']).data
  return ranking === undefined ? {} : { ranking }
}

/** The version that the run registered last: of a stage that ran again, that of its last attempt. */
async function modelOf(run: RunRecord, { store }: TaskViewDeps): Promise<TaskResultView['model']> {
  const deployed = run.tasks.findLast(({ result }) => result?.deployment !== undefined)
  if (deployed === undefined) return null
  const operatorId = run.plan.operators[deployed.ordinal]?.id
  const { items } = await store.listModelVersions({ runId: run.id, limit: mostVersions })
  const model = items.find((each) => each.operatorId === operatorId)
  return model === undefined ? null : { name: model.name, version: model.version }
}

/** Of what failed the first: what failed later may have failed because of it. */
function errorOf(run: RunRecord): TaskView['error'] {
  if (run.head.stop?.isTimeout)
    return {
      code: 'TASK_TIMED_OUT',
      message: 'the run exceeded its timeout',
      traceback: null,
      operator_id: null,
      details: {},
    }
  const [first] = run.tasks
    .filter(({ state, error }) => state === 'failed' && error !== null)
    .filter(({ ordinal }) => run.plan.operators[ordinal]?.allowFailure !== true)
    .toSorted((a, b) => (a.finishedAt ?? 0) - (b.finishedAt ?? 0))
  if (first?.error === undefined || first.error === null) return null
  const { code, message, traceback, details } = first.error
  return {
    code,
    message,
    traceback: traceback ?? null,
    operator_id: run.plan.operators[first.ordinal]?.id ?? null,
    details: { ...details },
  }
}
