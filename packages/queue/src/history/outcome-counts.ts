import type { Mutable } from '@celeriac/celery'
import type { HistoryCount, HistoryOutcome } from '@celeriac/contracts/messages'

/** Exact counts of ended attempts since the last batch. */
export class OutcomeCounts {
  readonly #byName = new Map<string, Mutable<HistoryCount>[]>()

  get isEmpty(): boolean {
    return this.#byName.size === 0
  }

  /** Returns the row to add to. A task has few queues and outcomes, so a scan is cheaper than building a key. */
  row(name: string, queue: string, outcome: HistoryOutcome): Mutable<HistoryCount> {
    let rows = this.#byName.get(name)
    if (rows === undefined) this.#byName.set(name, (rows = []))
    for (const row of rows) if (row.outcome === outcome && row.queue === queue) return row
    const row = { name, queue, outcome, count: 0, runtime_ms: 0, unrecorded: 0 }
    rows.push(row)
    return row
  }

  take(): HistoryCount[] {
    const rows = [...this.#byName.values()].flat()
    this.#byName.clear()
    return rows
  }

  /** Keeps the counts of a refused batch for the next one. Its records are lost. */
  restore(counts: readonly HistoryCount[]): void {
    for (const { name, queue, outcome, count, runtime_ms: runtimeMs } of counts) {
      const row = this.row(name, queue, outcome)
      row.count += count
      row.runtime_ms += runtimeMs
      row.unrecorded += count
    }
  }
}
