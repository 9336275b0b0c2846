import { AppError, messageOf, type Clock, type Instant, type Store } from '@celeriac/core'
import { within } from '@celeriac/runtime'

/** How long the database may take to answer `select`. A load balancer waits about as long. */
const patienceMs = 1_000
const patienceStepMs = 100
const freshMs = 500
/** A ping that hangs is not waited for by those that follow; a connection made later may work. */
const mostPings = 3
const nextPingMs = 1_000

const noAnswer = `no answer within ${patienceMs} ms`

export interface StoreProbeDeps {
  readonly store: Pick<Store, 'ping'>
  readonly clock: Clock
}

/**
 * Whether the database answers and takes writes, for those who must know within a second or two: the time limits of
 * statements are long, because some work takes long. Asks with one ping for all who ask at the same time.
 */
export class StoreProbe {
  readonly #deps: StoreProbeDeps
  #pings: readonly { readonly startedAt: Instant; readonly done: Promise<string> }[] = []
  #last: { readonly report: string; readonly at: Instant } | null = null

  constructor(deps: StoreProbeDeps) {
    this.#deps = deps
  }

  /** `ok`, or what is wrong. Never rejects, and answers within a second unless this process stalls. */
  async check(): Promise<string> {
    const { clock } = this.#deps
    const now = clock.now()
    if (this.#last !== null && this.#last.report === 'ok' && now - this.#last.at < freshMs) return 'ok'
    const patience = startPatience(clock)
    const ask = (): Promise<string> => Promise.race([this.#joinPings(), patience.ended])
    try {
      const report = await ask()
      // Only a stall lets a failure arrive this late, and the driver's own time limit may have passed during it.
      const isDoubtful = report !== 'ok' && report !== noAnswer && clock.now() - now > patienceMs
      return isDoubtful ? await ask() : report
    } finally {
      patience.cancel()
    }
  }

  /** Throws STORE_UNAVAILABLE unless the database answers and takes writes. */
  async require(): Promise<void> {
    const report = await this.check()
    if (report !== 'ok') throw unavailable(report)
  }

  /**
   * Waits for work that the database has a part in, but no longer than the database answers: then STORE_UNAVAILABLE, and
   * whether the work was done is open. Work that just takes long is waited for.
   */
  async watch<T>(work: Promise<T>): Promise<T> {
    const done = work.then((value) => ({ value }))
    // Whoever stops waiting does not hear of its failure.
    done.catch(() => undefined)
    for (;;) {
      const ended = await within(freshMs, done, this.#deps.clock)
      if (ended !== undefined) return ended.value
      const report = await Promise.race([this.check(), done.then(() => 'ok')])
      if (report !== 'ok') throw inDoubt(report)
    }
  }

  #joinPings(): Promise<string> {
    const now = this.#deps.clock.now()
    const newest = this.#pings.at(-1)
    if (newest === undefined || (now - newest.startedAt >= nextPingMs && this.#pings.length < mostPings))
      this.#ping(now)
    return Promise.race(this.#pings.map(({ done }) => done))
  }

  #ping(startedAt: Instant): void {
    const { store, clock } = this.#deps
    const done = store.ping().then(
      () => 'ok',
      (error: unknown) => messageOf(error),
    )
    const ping = { startedAt, done }
    this.#pings = [...this.#pings, ping]
    void done.then((report) => {
      this.#pings = this.#pings.filter((other) => other !== ping)
      this.#last = { report, at: clock.now() }
    })
  }
}

/**
 * Counts the wait in steps, so that a stall of this process costs only one. Node.js runs overdue timers before it reads
 * its sockets, so a single timer would blame a database whose answer has already arrived.
 */
function startPatience(clock: Clock): { readonly ended: Promise<string>; readonly cancel: () => void } {
  let cancelStep: () => void
  const ended = new Promise<string>((resolve) => {
    const wait = (leftMs: number): void => {
      if (leftMs <= 0) resolve(noAnswer)
      else cancelStep = clock.after(patienceStepMs, () => wait(leftMs - patienceStepMs))
    }
    wait(patienceMs)
  })
  return { ended, cancel: () => cancelStep() }
}

/** A statement that is on its way may still be carried out when the database comes back. */
const inDoubt = (report: string): AppError =>
  new AppError(
    'STORE_UNAVAILABLE',
    'the database stopped responding, so the request may or may not have been applied; with an Idempotency-Key it can be repeated safely',
    { details: { database: report } },
  )

const unavailable = (report: string): AppError =>
  new AppError('STORE_UNAVAILABLE', 'the database is unreachable or refuses writes; nothing was accepted', {
    details: { database: report },
  })
