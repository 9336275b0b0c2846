import type { FailureStreaks, MetricsOf } from '@celeriac/runtime'
import type { PlainTask } from './plain-task.ts'

const outcomes = [
  'succeeded',
  'failed',
  'retried',
  'revoked',
  'ignored',
  'replaced',
  'rejected',
  'returned',
  'waiting',
] as const
export type TaskOutcome = (typeof outcomes)[number]

/** Stands for every name that the worker does not know, so that callers cannot add series. */
export const unknownTaskLabel = '(unknown)'

/** A histogram has twenty series, so further names share the label `other`. */
const maxTimedTasks = 200

/** Metrics of plain tasks; the reference page lists the same (test-synced). @internal */
export const plainTaskMetricTable = {
  finished: {
    type: 'counter',
    name: 'plain_tasks_finished_total',
    help: 'Plain tasks that ended, by queue and outcome; `returned` went back to their queue, and `waiting` are runs of durable tasks that ended in a wait.',
    labels: { queue: 'open', outcome: outcomes },
  },
  runDuration: {
    type: 'histogram',
    name: 'plain_task_run_duration_seconds',
    help: 'Run time of plain task handlers, by queue.',
    labels: { queue: 'open' },
  },
  outcomes: {
    type: 'counter',
    name: 'plain_task_outcomes_total',
    help: 'Plain tasks that ended, by task name, queue and outcome. Names that the worker does not know are `(unknown)`.',
    labels: { task: 'open', queue: 'open', outcome: outcomes },
  },
  handlerDuration: {
    type: 'histogram',
    name: 'plain_task_handler_duration_seconds',
    help: `Run time of plain task handlers, by task name. After ${maxTimedTasks} names: other.`,
    labels: { task: 'open' },
  },
  etaLateness: {
    type: 'histogram',
    name: 'plain_task_eta_lateness_seconds',
    help: 'Time from the ETA of a delayed or retried task to its start, by task name. Other messages carry no time.',
    labels: { task: 'open' },
  },
  active: {
    type: 'gauge',
    name: 'plain_tasks_active',
    help: 'Plain tasks that are currently running.',
  },
  overdue: {
    type: 'gauge',
    name: 'plain_tasks_overdue',
    help: "Running calls without a time limit that have taken ten times their task's usual time and over a minute, or an hour if no call of the task has ended on this worker.",
    labels: { task: 'open' },
  },
  delayed: {
    type: 'counter',
    name: 'plain_tasks_delayed_total',
    help: 'Plain tasks that were republished to wait on the broker, by reason.',
    labels: { reason: ['eta', 'rate_limit'] },
  },
  malformed: {
    type: 'counter',
    name: 'plain_tasks_malformed_total',
    help: 'Messages on queues of plain tasks that were parked.',
  },
  duplicates: {
    type: 'counter',
    name: 'plain_tasks_duplicate_total',
    help: 'Repeated deliveries of plain tasks that were answered without running them again.',
  },
} as const

export type PlainTaskMetrics = MetricsOf<typeof plainTaskMetricTable>

/** The series of one task name on one queue. */
interface Series {
  readonly task: string
  readonly queue: string
  readonly key: string
  readonly subject: { readonly task: string; readonly queue: string; readonly worker: string }
  /** The label in histograms. */
  readonly timed: string
  readonly byQueue: { observe(seconds: number): void }
  readonly byTask: { observe(seconds: number): void }
  /** Ended since the last scrape. */
  readonly ended: Record<TaskOutcome, number>
}

/** Measures tasks. prom-client hashes the labels on every update, so counts are kept here until they are scraped. */
export class TaskMeters {
  readonly #metrics: PlainTaskMetrics
  readonly #isKnown: (name: string) => boolean
  readonly #streaks: FailureStreaks
  readonly #worker: string
  readonly #byTask = new Map<string, Series[]>()
  /** A task is measured twice in a row, and is often followed by one of the same name. */
  #last: Series | null = null

  constructor(
    metrics: PlainTaskMetrics,
    isKnown: (name: string) => boolean,
    streaks: FailureStreaks,
    worker: string,
  ) {
    this.#streaks = streaks
    this.#worker = worker
    this.#metrics = metrics
    this.#isKnown = isKnown
  }

  executed({ name, queue, call, startedAt }: PlainTask, durationMs: number): void {
    const { timed: task, byQueue, byTask } = this.#seriesOf(name, queue)
    byQueue.observe(durationMs / 1_000)
    byTask.observe(durationMs / 1_000)
    if (call.eta === null || startedAt === null) return
    const lateMs = startedAt - Date.parse(call.eta)
    this.#metrics.etaLateness.observe({ task }, lateMs > 0 ? lateMs / 1_000 : 0)
  }

  finished({ name, queue }: PlainTask, outcome: TaskOutcome): void {
    const { ended, key, subject } = this.#seriesOf(name, queue)
    ended[outcome] += 1
    if (outcome === 'succeeded') this.#streaks.noteSuccess(key, subject)
    else if (outcome === 'failed') this.#streaks.noteFailure(key, subject)
  }

  /** Moves the counts into the registry. Call it before each scrape. */
  collect(): void {
    for (const { task, queue, ended } of [...this.#byTask.values()].flat())
      for (const outcome of outcomes) {
        if (ended[outcome] === 0) continue
        this.#metrics.finished.inc({ queue, outcome }, ended[outcome])
        this.#metrics.outcomes.inc({ task, queue, outcome }, ended[outcome])
        ended[outcome] = 0
      }
  }

  #seriesOf(name: string, queue: string): Series {
    const last = this.#last
    return last?.task === name && last.queue === queue ? last : (this.#last = this.#findSeries(name, queue))
  }

  #findSeries(name: string, queue: string): Series {
    const known = this.#byTask.get(name)
    if (known !== undefined) for (const series of known) if (series.queue === queue) return series
    if (name !== unknownTaskLabel && !this.#isKnown(name)) return this.#findSeries(unknownTaskLabel, queue)
    const timed = known?.[0]?.timed ?? (this.#byTask.size < maxTimedTasks ? name : 'other')
    const series = {
      task: name,
      queue,
      key: `${name}\n${queue}`,
      subject: { task: name, queue, worker: this.#worker },
      timed,
      byQueue: this.#metrics.runDuration.labels({ queue }),
      byTask: this.#metrics.handlerDuration.labels({ task: timed }),
      ended: Object.fromEntries(outcomes.map((outcome) => [outcome, 0])) as Series['ended'],
    }
    this.#byTask.set(name, [...(known ?? []), series])
    return series
  }
}
