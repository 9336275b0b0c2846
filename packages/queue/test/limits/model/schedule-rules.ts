/** The rules of a schedule that all workers of a scenario declare. Times are milliseconds. */
const everyMs = 1_000

export class Firings {
  /** Each worker that is killed or aborted may repeat a due time. */
  losses = 0
  readonly #ids = new Map<number, string[]>();

  *note(dueAt: number, taskId: string, at: number): Generator<string> {
    const ids = [...(this.#ids.get(dueAt) ?? []), taskId]
    this.#ids.set(dueAt, ids)
    if (at < dueAt) yield `schedule: ${dueAt} fired ${dueAt - at} ms early`
    if (ids[0] !== taskId) yield `schedule: ${dueAt} fired under two ids`
    if (ids.length > 1 + this.losses) yield `schedule: ${dueAt} fired again, and no worker was lost with it`
  }

  /** No due time is missing between the first that fired and this time. */
  findOwed(until: number): string[] {
    if (this.#ids.size === 0) return ['the schedule must fire']
    const owed = []
    for (let dueAt = Math.min(...this.#ids.keys()); dueAt <= until; dueAt += everyMs)
      if (!this.#ids.has(dueAt)) owed.push(`the due time ${dueAt} must fire`)
    return owed
  }
}
