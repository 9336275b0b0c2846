/**
 * The CPU time of all descendants of this process. Linux only.
 *
 * The kernel adds a child's time to its parent only if the parent waits for it, which PySpark's daemon does not. So every
 * process is sampled while it lives.
 */
import { readdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { readProc } from '../src/predict/process-memory.ts'

const TICKS_PER_SECOND = 100
const IDLE_CORES = 0.15

interface Sample {
  readonly parent: number
  readonly own: number
  /** The time of the children that it has waited for. */
  readonly reaped: number
}

function readSample(pid: number): Sample | undefined {
  const stat = readProc(`/proc/${pid}/stat`)
  if (stat === '') return undefined
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const at = (index: number): number => Number(fields[index])
  return { parent: at(1), own: at(11) + at(12), reaped: at(13) + at(14) }
}

export class CpuMeter {
  readonly #samples = new Map<number, Sample>()
  readonly #timer = setInterval(() => this.#sample(), 100)

  /** The seconds that the work takes of all processes, up to the moment when they are idle again. */
  async measure<T>(work: () => Promise<T>): Promise<{ readonly value: T; readonly cpuS: number }> {
    const before = await this.#settle()
    const value = await work()
    return { value, cpuS: (await this.#settle()) - before }
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  async #settle(): Promise<number> {
    for (;;) {
      const before = this.#readSeconds()
      await sleep(2_000)
      if (this.#readSeconds() - before < 2 * IDLE_CORES) return before
    }
  }

  #readSeconds(): number {
    const alive = this.#sample()
    const unseen = new Map([...this.#samples].map(([pid, { reaped }]) => [pid, reaped]))
    let ticks = 0
    for (const [pid, { parent, own, reaped }] of this.#samples) {
      ticks += own
      if (!alive.has(pid) && unseen.has(parent)) unseen.set(parent, unseen.get(parent)! - own - reaped)
    }
    // What remains is the time of children after their last sample, and of those too brief to be sampled.
    for (const rest of unseen.values()) ticks += Math.max(0, rest)
    return ticks / TICKS_PER_SECOND
  }

  #sample(): Set<number> {
    const pids = readdirSync('/proc').map(Number).filter(Number.isInteger)
    for (const pid of pids) {
      const sample = readSample(pid)
      if (
        sample &&
        (this.#samples.has(pid) || this.#samples.has(sample.parent) || sample.parent === process.pid)
      )
        this.#samples.set(pid, sample)
    }
    return new Set(pids)
  }
}
