/** The schedules that follow events, with their inboxes and firings. Each method is one transaction. */
import {
  decideFiring,
  isFinalRunState,
  sourceKey,
  sourcesOf,
  type FireOutcome,
  type FireRequest,
  type FiringRecord,
  type FiringStart,
  type Instant,
  type PendingEvent,
  type ScheduleEvent,
  type ScheduleRecord,
  type ScheduleStore,
  type WaitingFiring,
} from '@celeriac/core'
import type { MemoryDatabase } from './memory-database.ts'

export interface StoredSchedule {
  record: ScheduleRecord
  inbox: PendingEvent[]
  readonly firings: FiringRecord[]
  /** Every event that was ever written for it. Only the oracle reads this. */
  readonly history: ScheduleEvent[]
}

type ArgumentOf<Name extends keyof ScheduleStore> = Parameters<ScheduleStore[Name]>[0]

export class MemorySchedules {
  readonly all = new Map<string, StoredSchedule>()
  /** Is told of each transaction that fires. */
  onFired: (schedule: StoredSchedule) => void = () => {}
  readonly #database: MemoryDatabase
  readonly #now: () => Instant
  #events = 0

  constructor(database: MemoryDatabase, now: () => Instant) {
    this.#database = database
    this.#now = now
  }

  add(record: ScheduleRecord): void {
    this.all.set(record.id, { record, inbox: [], firings: [], history: [] })
  }

  /** Writes the event for each schedule that listens to its source. */
  raise(news: Omit<ScheduleEvent, 'id' | 'at'>): void {
    for (const { record, inbox, history } of this.all.values()) {
      if (!sourcesOf(record).some((source) => sourceKey(source) === news.source)) continue
      const event = { ...news, id: String(++this.#events), at: this.#now() }
      inbox.push({ ...event, isSeen: false })
      history.push(event)
    }
  }

  listScheduleNews({ limit, unseenLimit }: ArgumentOf<'listScheduleNews'>) {
    return [...this.all.values()]
      .filter(({ inbox }) => inbox.some(({ isSeen }) => !isSeen))
      .slice(0, limit)
      .map(({ record, inbox }) => ({
        schedule: record,
        events: [
          ...inbox.filter(({ isSeen }) => isSeen),
          ...inbox.filter(({ isSeen }) => !isSeen).slice(0, unseenLimit),
        ],
      }))
  }

  fireSchedule({ schedule, cause, due, news, start: usual }: FireRequest): FireOutcome {
    const stored = this.all.get(schedule.id)
    if (stored === undefined || news === undefined || !isAsRead(stored, news)) return { kind: 'taken' }
    const [read, kept] = [new Set(news.read.map(({ id }) => id)), new Set(news.kept.map(({ id }) => id))]
    stored.inbox = stored.inbox
      .filter(({ id }) => kept.has(id) || !read.has(id))
      .map((event) => (kept.has(event.id) ? Object.assign({}, event, { isSeen: true }) : event))
    const before = stored.firings.length
    for (const { id, dueAt, causes = null, start = usual } of due) {
      stored.record = { ...stored.record, lastDueAt: dueAt }
      // The id is the primary key.
      if (stored.firings.some((firing) => firing.id === id)) continue
      const waiting = stored.firings.filter(({ state }) => state === 'waiting').length
      const active = this.#active(stored).length
      const decision = decideFiring(stored.record, { active, waiting, isBlocked: false })
      const firing: FiringRecord = {
        id,
        scheduleId: schedule.id,
        dueAt,
        cause,
        causes,
        kind: 'run',
        state: decision.kind === 'skip' ? 'skipped' : 'waiting',
        reason: decision.kind === 'skip' ? decision.reason : null,
        message: null,
        createdAt: this.#now(),
        startedAt: null,
      }
      stored.firings.push(decision.kind === 'start' ? this.#start(firing, start) : firing)
    }
    this.onFired(stored)
    return { kind: 'fired', firings: stored.firings.slice(before) }
  }

  listWaitingFirings(): WaitingFiring[] {
    return [...this.all.values()].flatMap((stored) => {
      const firing = stored.firings.find(({ state }) => state === 'waiting')
      return firing === undefined ? [] : { firing, schedule: stored.record, active: this.#active(stored) }
    })
  }

  startWaitingFiring({ firingId, scheduleId, start }: ArgumentOf<'startWaitingFiring'>): FireOutcome {
    const stored = this.all.get(scheduleId)
    const firing = stored?.firings.find(({ id }) => id === firingId)
    if (stored === undefined || firing?.state !== 'waiting' || this.#active(stored).length > 0)
      return { kind: 'taken' }
    const started = this.#start(firing, start)
    stored.firings[stored.firings.indexOf(firing)] = started
    this.onFired(stored)
    return { kind: 'fired', firings: [started] }
  }

  #active({ firings }: StoredSchedule): FiringRecord[] {
    return firings.filter(({ id }) => !isFinalRunState(this.#database.findRunHead(id)?.state ?? 'failed'))
  }

  #start(firing: FiringRecord, start: FiringStart): FiringRecord {
    if (start.kind !== 'run') return { ...firing, state: 'failed', message: JSON.stringify(start) }
    this.#database.createRun({ ...start, id: firing.id, idempotencyKey: null })
    return { ...firing, state: 'started', startedAt: this.#now() }
  }
}

/** The fence: each event that was read is unchanged, and no other has been seen since. */
const isAsRead = ({ inbox }: StoredSchedule, { read }: NonNullable<FireRequest['news']>): boolean =>
  read.every(({ id, isSeen }) => inbox.some((event) => event.id === id && event.isSeen === isSeen)) &&
  inbox.every(({ id, isSeen }) => !isSeen || read.some((event) => event.id === id))
