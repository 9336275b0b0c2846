/** The rules of a schedule that all workers of a scenario declare. Times are milliseconds. */
const everyMs = 1_000

export class Firings {
  /** Each worker that is killed or aborted may repeat a due time. */
  readonly lost = new Set<string>()
  readonly #runs = new Map<number, { id: string; worker: string }[]>();

  *note({ dueAt, id, worker, at }): Generator<string> {
    const runs = [...(this.#runs.get(dueAt) ?? []), { id, worker }]
    this.#runs.set(dueAt, runs)
    if (at < dueAt) yield `schedule: ${dueAt} fired ${dueAt - at} ms early`
    if (runs[0].id !== id) yield `schedule: ${dueAt} fired under two ids`
    const workers = runs.map((run) => run.worker)
    if (runs.length > 1 + this.lost.size) yield `schedule: ${dueAt} fired too often, on ${workers.join(', ')}`
  }

  /** No due time is missing between the first that fired and this time. */
  findOwed(until: number): string[] {
    if (this.#runs.size === 0) return ['the schedule must fire']
    const owed = []
    for (let dueAt = Math.min(...this.#runs.keys()); dueAt <= until; dueAt += everyMs)
      if (!this.#runs.has(dueAt)) owed.push(`the due time ${dueAt} must fire`)
    return owed
  }
}
