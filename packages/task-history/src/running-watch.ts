/**
 * Ends the calls that the history shows as running, but that no worker runs. Celery sends no event for `Ignore` or
 * `replace`, and a dead worker sends none at all. These ends are inferred, so any later report replaces them.
 */
import { setMaxListeners } from 'node:events'
import { historyEventQueue, historyQueue } from '@celeriac/broker'
import type { CallReport, Instant, RecordedCall, TaskHistoryStore } from '@celeriac/core'
import type { Site } from '@celeriac/fleet'
import type { Replies } from '@celeriac/queue'
import { Loop, reportChanges, type PassDeps, type Service } from '@celeriac/runtime'
import { findStoredEnds, type CallDeps } from './call-selection.ts'

export interface RunningWatchDeps extends PassDeps, Pick<CallDeps, 'taskBroker' | 'topology' | 'clock'> {
  readonly history: Pick<TaskHistoryStore, 'listCalls' | 'recordCalls'>
  readonly store: CallDeps['store']
  /** The broker of plain tasks and its workers. */
  readonly site: {
    readonly control: Pick<Site['control'], 'request'>
    readonly direct?: Pick<Site['control'], 'request'> | undefined
    readonly survey: Pick<Site['survey'], 'list'>
  }
}

/** The worker answered without the call, or did not answer. */
interface Absence {
  readonly kind: 'unreported' | 'worker_silent'
  readonly since: Instant
  readonly changedAt: Instant
}

const everyMs = 15_000
/** A Python worker is silent too while its `solo` pool runs a task, and during a warm shutdown. */
const silenceMs = 300_000
/** Running calls have no index of their own, so the whole history is searched only this often. */
const searchAllEveryMs = 3_600_000
const lateReportsMs = 600_000
const callsAtOnce = 500

export class RunningWatch implements Service {
  readonly name = 'running-watch'
  readonly #deps: RunningWatchDeps
  readonly #loop = new Loop()
  #absences = new Map<string, Absence>()
  #since: Instant | undefined
  #searchedAllAt = -Infinity

  constructor(deps: RunningWatchDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    const { clock, logger } = this.#deps
    this.#loop.start(clock, everyMs, async () => {
      await this.check().catch((err: unknown) => {
        this.#absences.clear()
        if (!this.#loop.signal.aborted) logger.warn({ err }, 'running calls could not be checked')
      })
      return everyMs
    })
  }

  async stop(): Promise<void> {
    // A pass may wait for the broker, which is stopped after this service.
    void this.#loop.stop()
  }

  /** Returns how many calls it ended. A call must be absent in two checks in a row, because its end may be on its way. */
  async check(): Promise<number> {
    const { history, taskBroker, clock } = this.#deps
    if (taskBroker.state !== 'open') {
      this.#absences.clear()
      return 0
    }
    const now = clock.now()
    const searchesAll = now - this.#searchedAllAt >= searchAllEveryMs
    const filter = {
      states: ['running'],
      since: searchesAll ? undefined : this.#since,
      until: now - everyMs,
    } as const
    const absences = new Map<string, Absence>()
    let oldest = now - lateReportsMs
    let ended = 0
    let cursor: string | null = null
    do {
      const page = await history.listCalls({
        ...filter,
        limit: callsAtOnce,
        ...(cursor !== null && { cursor }),
      })
      const overdue: [RecordedCall, Absence][] = []
      for (const [call, kind] of await this.#findAbsent(page.items)) {
        const known = this.#absences.get(call.taskId)
        const isSame = known?.kind === kind && known.changedAt === call.changedAt
        const absence = isSame ? known : { kind, since: now, changedAt: call.changedAt }
        absences.set(call.taskId, absence)
        const waitMs = kind === 'worker_silent' && call.revokedAt === null ? silenceMs : everyMs
        if (now - absence.since >= waitMs) overdue.push([call, absence])
      }
      ended += await this.#end(overdue)
      oldest = Math.min(oldest, page.items.at(-1)?.changedAt ?? oldest)
      cursor = page.cursor
    } while (cursor !== null && !this.#loop.signal.aborted)
    this.#absences = absences
    this.#since = oldest
    if (searchesAll) this.#searchedAllAt = now
    return ended
  }

  async #findAbsent(calls: readonly RecordedCall[]): Promise<[RecordedCall, Absence['kind']][]> {
    const { survey } = this.#deps.site
    const destination = [...new Set(calls.flatMap(({ worker }) => worker ?? []))]
    if (destination.length === 0) return []
    const replies = await this.#ask(destination, calls)
    const silent = new Set(destination.filter((worker) => !replies.has(worker)))
    if (silent.size > 0) for (const { name, alive } of await survey.list()) if (alive) silent.delete(name)
    return calls.flatMap((call): [RecordedCall, Absence['kind']][] => {
      if (silent.has(call.worker ?? '')) return [[call, 'worker_silent']]
      const held = replies.get(call.worker ?? '')
      const isAnswer = typeof held === 'object' && held !== null && !('error' in held)
      return isAnswer && !Object.hasOwn(held, call.taskId) ? [[call, 'unreported']] : []
    })
  }

  /** Each worker is asked about its own calls alone, where the broker allows that. */
  async #ask(workers: readonly string[], calls: readonly RecordedCall[]): Promise<Replies> {
    const { control, direct } = this.#deps.site
    const { signal } = this.#loop
    setMaxListeners(2 * callsAtOnce, signal)
    const destinations = direct === undefined ? [workers] : workers.map((worker) => [worker])
    const replies = await Promise.all(
      destinations.map((destination) => {
        const ids = calls
          .filter(({ worker }) => destination.includes(worker ?? ''))
          .map(({ taskId }) => taskId)
        return (direct ?? control).request('query_task', { ids }, { destination, timeout: 3, signal })
      }),
    )
    return new Map(replies.flatMap((each) => [...each]))
  }

  async #end(overdue: readonly [RecordedCall, Absence][]): Promise<number> {
    const { history, taskBroker, topology, clock } = this.#deps
    if (overdue.length === 0) return 0
    const backlog = await taskBroker.depths([historyQueue(topology).name, historyEventQueue(topology).name])
    // The real ends may be among the reports that are still unread.
    if (backlog.some(({ messages }) => messages > 0)) return 0
    const stored = await findStoredEnds(
      overdue.map(([{ taskId }]) => taskId),
      this.#deps,
    )
    const recorded = await history.recordCalls(
      overdue.map(([{ taskId, source }, { kind }]): CallReport => {
        const report = { taskId, source, at: clock.now(), inferredFrom: 'running' } as const
        const state = stored.get(taskId)
        if (state !== undefined) return { ...report, state }
        // A worker that sends records would have reported `Ignore`, so it has been restarted.
        return {
          ...report,
          state: kind === 'unreported' && source === 'event' ? 'ignored' : 'failed',
          reason: kind,
        }
      }),
    )
    const calls = recorded.map(({ report, name }) => ({
      task_id: report.taskId,
      name,
      reason: report.reason,
    }))
    return reportChanges(this.#deps, 'running_calls_ended', calls.length, { calls })
  }
}
