import { setTimeout as delay } from 'node:timers/promises'
import { messageOf } from '@celeriac/core'
import { until } from '../support/until.ts'

/** Asks for one piece of work, which may be refused. Once it is accepted, the returned function must see it end well. */
export type Work = () => Promise<(() => Promise<unknown>) | void>

const intervalMs = 500
const mostOpen = 6

/** Starts one kind of work again and again, and notes when each piece began and ended. */
export class OpenLoad {
  /** The errors of work that was accepted and did not end well. */
  readonly lost: string[] = []
  readonly done: { readonly beganAt: number; readonly endedAt: number }[] = []
  readonly #open = new Set<Promise<void>>()
  readonly #loop: Promise<void>
  #lastRefusal = 'none'
  #isStopped = false

  constructor(work: Work) {
    this.#loop = this.#run(work)
  }

  /** Waits for work that began after `since`, and returns how many seconds after `since` the first of it ended. */
  resumedAfter(since: number): Promise<number> {
    const read = (): number => {
      const first = this.done.find(({ beganAt }) => beganAt > since)
      if (first === undefined)
        throw new Error(`${this.#open.size} open, lost: ${this.lost[0]}, last refusal: ${this.#lastRefusal}`)
      return (first.endedAt - since) / 1_000
    }
    return until(read, { timeoutMs: 120_000 })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#loop
    await Promise.all(this.#open)
  }

  async #run(work: Work): Promise<void> {
    while (!this.#isStopped) {
      if (this.#open.size < mostOpen) {
        const piece = this.#perform(work).finally(() => this.#open.delete(piece))
        this.#open.add(piece)
      }
      await delay(intervalMs)
    }
  }

  async #perform(work: Work): Promise<void> {
    const beganAt = performance.now()
    let isAccepted = false
    try {
      const finish = await work()
      isAccepted = true
      if (typeof finish === 'function') await finish()
      this.done.push({ beganAt, endedAt: performance.now() })
    } catch (error) {
      if (isAccepted) this.lost.push(messageOf(error))
      else this.#lastRefusal = messageOf(error)
    }
  }
}
