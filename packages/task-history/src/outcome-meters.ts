import type { CallReport, UnrecordedCalls } from '@celeriac/core'
import { maxTaskLabels, type HistoryMetrics } from './metrics.ts'

const unknown = '(unknown)'
/** A histogram takes one value at a time, and a count comes from outside. No worker ends this many calls in a batch. */
const mostObservations = 10_000

/** Exports the ends of attempts on workers that have no metrics of their own. Give it each end once. */
export class OutcomeMeters {
  readonly #metrics: HistoryMetrics
  readonly #tasks = new Set<string>()
  readonly #queues = new Set<string>()

  constructor(metrics: HistoryMetrics) {
    this.#metrics = metrics
  }

  countReport(
    { source, state, runtimeMs, reason }: CallReport,
    name: string | null,
    queue: string | null,
  ): void {
    // A call with a failed dependency was never delivered.
    if (state === 'waiting' || state === 'running' || reason === 'dependency') return
    const outcome = state === 'retrying' ? 'retried' : state
    // Callers can invent any number of unknown names, which must not use up the labels.
    const isDeclared = reason !== 'unknown_task' && reason !== 'malformed'
    const task = toLabel(isDeclared ? name : null, this.#tasks)
    this.#count({ task, queue: toLabel(queue, this.#queues), outcome }, 1, runtimeMs)
    if (source === 'record') return
    const labels = { task: task === unknown ? 'other' : task }
    this.#metrics.eventOutcomes.inc({ ...labels, outcome })
    if (runtimeMs !== undefined) this.#metrics.eventRuntime.observe(labels, runtimeMs / 1_000)
  }

  countUnrecorded({ name, queue, count, meteredMs }: UnrecordedCalls): void {
    if (meteredMs === undefined) return
    const labels = { task: toLabel(name, this.#tasks), queue: toLabel(queue, this.#queues) }
    this.#count({ ...labels, outcome: 'succeeded' }, count, meteredMs)
  }

  #count(
    { task, queue, outcome }: Record<'task' | 'queue' | 'outcome', string>,
    count: number,
    ms?: number,
  ): void {
    const { finished, outcomes, runDuration, handlerDuration } = this.#metrics
    finished.inc({ queue, outcome }, count)
    outcomes.inc({ task, outcome }, count)
    if (ms === undefined) return
    for (const series of [runDuration.labels({ queue }), handlerDuration.labels({ task })])
      for (let left = Math.min(count, mostObservations); left > 0; left--) series.observe(ms / 1_000)
  }
}

function toLabel(name: string | null, known: Set<string>): string {
  if (!name) return unknown
  if (known.size < maxTaskLabels) known.add(name)
  return known.has(name) ? name : 'other'
}
