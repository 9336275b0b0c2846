import {
  newOperatorTask,
  type Instant,
  type OperatorTask,
  type OperatorTaskState,
  type Sensitivity,
  type TaskFailure,
  type TaskItem,
  type TaskProgress,
  type TaskResult,
  type TaskWait,
} from '@celeriac/core'

/**
 * An operator task as one JSON array, in a hand-written statement; the table must be called `t`. A task that is still as it
 * was created is only its ordinal. Every run starts with those, and building the array is most of what loading it costs.
 */
const selectTask = (result: string): string => `
  case when (t.state, t.attempt, t.retries, t.losses, t.is_leased) = ('pending', 0, 0, 0, false) and num_nonnulls(
    t.attempt_id, t.ready_at, t.started_at, t.finished_at, t.retry_at,
    t.worker, t.error, t.result, t.progress, t.wait, t.item, t.sensitivity, t.call_version
  ) = 0 then to_json(t.ordinal) else json_build_array(
    t.ordinal, t.state, t.attempt, t.attempt_id, t.retries,
    round(date_part('epoch', t.ready_at) * 1000),
    round(date_part('epoch', t.started_at) * 1000),
    round(date_part('epoch', t.finished_at) * 1000),
    round(date_part('epoch', t.retry_at) * 1000),
    t.worker, t.error, ${result}, t.progress, t.losses, t.is_leased, t.wait, t.item, t.sensitivity, t.call_version,
    t.failed_on
  ) end`

export const taskArray = selectTask('t.result')

/** For reading all tasks of a run, whose items may have gigabytes of unlisted values. */
export const listedTaskArray = selectTask(`
  case when t.item is not null and t.result ? 'unlisted' then jsonb_set(
    t.result, '{values}', (t.result -> 'values') - array(select jsonb_array_elements_text(t.result -> 'unlisted'))
  ) else t.result end`)

export type TaskRow = number | FullRow

type FullRow = readonly [
  ordinal: number,
  state: OperatorTaskState,
  attempt: number,
  attemptId: string | null,
  retries: number,
  readyAt: Instant | null,
  startedAt: Instant | null,
  finishedAt: Instant | null,
  retryAt: Instant | null,
  worker: string | null,
  error: TaskFailure | null,
  result: TaskResult | null,
  progress: TaskProgress | null,
  losses: number,
  isLeased: boolean,
  wait: TaskWait | null,
  item: TaskItem | null,
  sensitivity: Sensitivity | null,
  callVersion: number | null,
  failedOn: readonly string[] | null,
]

export const toTask = (row: TaskRow): OperatorTask =>
  typeof row === 'number' ? newOperatorTask(row) : fromFullRow(row)

const fromFullRow = (row: FullRow): OperatorTask => ({
  ordinal: row[0],
  state: row[1],
  attempt: row[2],
  attemptId: row[3],
  retries: row[4],
  readyAt: row[5],
  startedAt: row[6],
  finishedAt: row[7],
  retryAt: row[8],
  worker: row[9],
  error: row[10],
  result: row[11],
  progress: row[12],
  losses: row[13],
  isLeased: row[14],
  ...(row[15] !== null && { wait: row[15] }),
  ...(row[16] !== null && { item: row[16] }),
  ...(row[17] !== null && { sensitivity: row[17] }),
  ...(row[18] !== null && { callVersion: row[18] }),
  ...(row[19] !== null && { failedOn: row[19] }),
})
