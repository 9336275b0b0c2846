import type { Broker, Clock, Instant } from '@celeriac/core'
import type { WorkerInfo, WorkerRegistry } from '@celeriac/engine'
import { queueInfoSchema, type ControlClient, type Replies } from '@celeriac/queue'
import { within, type Logger } from '@celeriac/runtime'
import { z } from 'zod'
import { readStats } from './worker-stats.ts'

export type Heartbeats = Pick<WorkerRegistry, 'live' | 'lost'>

interface SurveyDeps {
  readonly broker: Broker
  readonly control: ControlClient
  readonly direct: ControlClient | undefined
  readonly heartbeats: Heartbeats
  readonly clock: Clock
  readonly logger: Logger
}

/** What a Python worker answered last. */
interface Answer extends Pick<WorkerInfo, 'queues' | 'concurrency' | 'pid' | 'processed'> {
  readonly at: Instant
  readonly hasHeartbeats: boolean
}

const repeatAfterMs = 15_000
/** Older answers are not shown, so whoever looks first after a pause waits for new ones. */
const staleAfterMs = 60_000
const longestWaitMs = 2_000
/** An answer this long after the last heartbeat shows that the worker lives without sending any. */
const heartbeatGapMs = 4_000
const forgetAfterMs = 600_000
/** Beyond this many workers of ours, their needless answers would be most of a survey. */
const largeFleet = 100
const searchEveryMs = 300_000
const searchTimeoutS = 10
const queuesSchema = z.array(queueInfoSchema)

/**
 * Knows the workers of one broker. Python workers do not put their queues or pool size into heartbeats, and some send no
 * heartbeats at all, so they are asked by remote control.
 */
export class WorkerSurvey {
  readonly #deps: SurveyDeps
  readonly #answers = new Map<string, Answer>()
  /** The Python processes that had heartbeats when the last survey began. */
  #asked: ReadonlySet<string> = new Set()
  #askedAt: Instant = Number.NEGATIVE_INFINITY
  /** The workers without heartbeats that answered the last search of a large fleet. */
  #quiet: readonly string[] = []
  #searchedAt: Instant = Number.NEGATIVE_INFINITY
  #isInvalid = false
  #asking: Promise<void> | null = null

  constructor(deps: SurveyDeps) {
    this.#deps = deps
  }

  /** Lists live and silent workers by name. Never rejects. */
  async list(): Promise<WorkerInfo[]> {
    await this.#refresh()
    return this.#merge()
  }

  /** As `list`, for a caller that never pauses. It does not wait, and asks rarely, and only if Python workers are known. */
  listKnown(): WorkerInfo[] {
    const python = this.#deps.heartbeats.live().filter(isPython)
    const isOld = this.#deps.clock.now() - this.#askedAt > forgetAfterMs / 2
    const isUnknown = python.some(
      (each) => !this.#asked.has(processKey(each)) || !this.hasSurveyed(each.name),
    )
    if (isUnknown || (isOld && this.#answers.size > 0)) void this.#refresh()
    return this.#merge()
  }

  /** Tells whether one of Celery's own workers is known to consume the queue. */
  hasStockWorker(queue: string): boolean {
    return this.listKnown().some(
      ({ name, alive, queues }) => alive && this.hasSurveyed(name) && queues.includes(queue),
    )
  }

  /** Tells whether this is a Python worker that has answered. */
  hasSurveyed(name: string): boolean {
    return this.#answers.has(name)
  }

  #merge(): WorkerInfo[] {
    const { heartbeats } = this.#deps
    const heard = [...heartbeats.live(), ...heartbeats.lost()]
    const workers = heard.map((worker): WorkerInfo => {
      const answer = isPython(worker) ? this.#answers.get(worker.name) : undefined
      if (answer === undefined) return worker
      const { queues, concurrency } = answer
      // The reply to a request for a heartbeat makes it look like a worker that sends them.
      const alive = worker.alive || this.#isCurrent(answer, worker.lastSeenAt)
      const lastSeenAt = Math.max(worker.lastSeenAt, answer.at)
      return {
        ...worker,
        queues,
        concurrency,
        alive,
        lastSeenAt,
        processed: worker.processed ?? answer.processed,
      }
    })
    const names = new Set(heard.map(({ name }) => name))
    for (const [name, answer] of this.#answers) {
      const { at, hasHeartbeats, ...facts } = answer
      // A worker with heartbeats leaves the registry when it shuts down.
      if (names.has(name) || hasHeartbeats) continue
      const alive = this.#isCurrent(answer, 0)
      workers.push({ ...facts, name, alive, active: null, software: null, lastSeenAt: at })
    }
    return workers.toSorted((a, b) => a.name.localeCompare(b.name))
  }

  /** Makes the next `list` wait for new answers. */
  invalidate(): void {
    this.#isInvalid = true
  }

  #isCurrent({ at }: Answer, lastHeartbeatAt: Instant): boolean {
    return at >= this.#askedAt && at > lastHeartbeatAt + heartbeatGapMs
  }

  async #refresh(): Promise<void> {
    const { broker, heartbeats, clock } = this.#deps
    // No other program can reach a broker inside this process.
    if (!broker.isDurable || broker.state !== 'open') return
    const processes = heartbeats.live().filter(isPython).map(processKey)
    const ageMs = clock.now() - this.#askedAt
    const isOutdated =
      this.#isInvalid || ageMs > staleAfterMs || processes.some((key) => !this.#asked.has(key))
    if (!isOutdated && ageMs < repeatAfterMs) return
    this.#asking ??= this.#ask(processes).finally(() => (this.#asking = null))
    if (isOutdated) await within(longestWaitMs, this.#asking, clock)
  }

  async #ask(processes: readonly string[]): Promise<void> {
    const { heartbeats, clock, logger } = this.#deps
    const startedAt = clock.now()
    this.#isInvalid = false
    try {
      const [queues, stats] = await Promise.all([this.#request('active_queues'), this.#request('stats')])
      const beating = new Set(heartbeats.live().map(({ name }) => name))
      for (const [name, { at }] of this.#answers)
        if (at + forgetAfterMs < startedAt) this.#answers.delete(name)
      for (const [name, reply] of queues) {
        const read = readStats(stats.get(name))
        if (read?.view.pool === 'celeriac') continue
        this.#answers.set(name, {
          queues: (queuesSchema.safeParse(reply).data ?? []).map((queue) => queue.name),
          concurrency: read?.view.pool_size ?? null,
          pid: read?.pid ?? null,
          processed: read && Object.values(read.accepted).reduce((sum, count) => sum + count, 0),
          at: clock.now(),
          hasHeartbeats: beating.has(name),
        })
      }
    } catch (err) {
      logger.warn({ err }, 'workers could not be asked for their queues')
    }
    this.#asked = new Set(processes)
    this.#askedAt = startedAt
  }

  async #request(method: string): Promise<Replies> {
    const { control, direct, heartbeats, clock, logger } = this.#deps
    const live = heartbeats.live()
    const python = live.filter(isPython).map(({ name }) => name)
    if (direct === undefined || live.length - python.length <= largeFleet) return control.request(method)
    if (clock.now() - this.#searchedAt > searchEveryMs)
      this.#findQuiet().catch((err: unknown) => logger.warn({ err }, 'workers could not be pinged'))
    const destination = [...new Set([...python, ...this.#answers.keys(), ...this.#quiet])]
    return destination.length === 0 ? new Map() : direct.request(method, {}, { destination })
  }

  async #findQuiet(): Promise<void> {
    const { control, heartbeats, clock } = this.#deps
    this.#searchedAt = clock.now()
    const answered = await control.ping({ timeout: searchTimeoutS })
    const beating = new Set(heartbeats.live().map(({ name }) => name))
    this.#quiet = answered.filter((name) => !beating.has(name))
    if (this.#quiet.length > 0) this.invalidate()
  }
}

const isPython = ({ concurrency }: WorkerInfo): boolean => concurrency === null
const processKey = ({ name, pid }: WorkerInfo): string => `${pid} ${name}`
