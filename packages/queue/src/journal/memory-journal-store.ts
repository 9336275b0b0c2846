import type {
  Clock,
  DueCalls,
  FailureBounds,
  FailureCounts,
  FailurePage,
  StoredFailure,
} from '@celeriac/core'
import type { JournalAnswer, JournalContents, JournalEntry, JournalWait, JournalWrite } from '@celeriac/core'
import type { FoundWaits, TaskJournalStore, WaitCounts } from '@celeriac/core'

type Wait = Omit<JournalWait, 'dueAt'> & { readonly key: string; readonly run: string; dueAt: number }

interface Journal {
  readonly entries: Map<string, JournalEntry>
  owner: string | null
  isWoken: boolean
  expiresAt: number
}

type Position = Pick<StoredFailure, 'at' | 'key'>
const isBefore = (left: Position, right: Position): boolean =>
  left.at < right.at || (left.at === right.at && left.key < right.key)

/** Journals within one process, for tests. Its state outlives `stop`, so workers can share it. */
export class MemoryJournalStore implements TaskJournalStore {
  readonly #clock: Clock
  readonly #journals = new Map<string, Journal>()
  readonly #waits = new Map<string, Wait>()
  readonly #listeners = new Set<() => void>()
  /** Newest first. */
  #failures: StoredFailure[] = []
  #dropped = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  async writeJournals(writes: readonly JournalWrite[]): Promise<readonly JournalAnswer[]> {
    const answers = writes.map((write) => this.#write(write))
    if (writes.some(({ action }) => action !== 'append' && action !== 'open')) this.#report()
    return answers
  }

  async readJournals(keys: readonly string[]): Promise<readonly JournalContents[]> {
    return keys.map((key) => ({
      now: this.#clock.now(),
      entries: [...(this.#find(key)?.entries.values() ?? [])],
      isWaiting: this.#waits.has(key),
    }))
  }

  async findJournals(prefix: string): Promise<readonly string[]> {
    return [...this.#journals.keys()].filter((key) => key.startsWith(prefix) && this.#find(key)).sort()
  }

  async findWaits(prefix: string, after: string, limit: number): Promise<FoundWaits> {
    const all = [...this.#waits.values()].filter(({ key }) => key.startsWith(prefix) && key > after)
    const waits = all.sort((left, right) => (left.key < right.key ? -1 : 1)).slice(0, limit)
    return { waits, next: waits[limit - 1]?.key ?? null }
  }

  async wakeJournals(prefixes: readonly string[]): Promise<void> {
    for (const [key, journal] of this.#journals) {
      if (!prefixes.some((prefix) => key.startsWith(prefix))) continue
      journal.isWoken = true
      this.#makeDue(this.#waits.get(key))
    }
    this.#report()
  }

  async takeDueCalls(queue: string, limit: number, leaseMs: number): Promise<DueCalls> {
    const now = this.#clock.now()
    const due = this.listWaits(queue).filter(({ dueAt }, index) => dueAt <= now && index < limit)
    for (const wait of due) wait.dueAt = now + leaseMs
    const [next] = this.listWaits(queue)
    return {
      calls: due.map(({ key, run, message }) => ({
        key,
        run,
        message,
        owner: this.#find(key)?.owner ?? null,
      })),
      nextInMs: next === undefined ? null : Math.max(0, next.dueAt - now),
    }
  }

  async countWaits(queue: string): Promise<WaitCounts> {
    const waits = this.listWaits(queue)
    const due = waits.filter(({ dueAt }) => dueAt <= this.#clock.now()).length
    return { waiting: waits.length - due, due, inLine: waits.filter(({ isInLine }) => isInLine).length }
  }

  async purgeWaits(queue: string, limit: number): Promise<number> {
    const keys = this.listWaits(queue).map(({ key }) => key)
    return this.#delete(keys.slice(0, limit))
  }

  async removeExpired(limit: number): Promise<number> {
    return this.#delete([...this.#journals.keys()].filter((key) => !this.#find(key)).slice(0, limit))
  }

  watchWaits(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** The waiting calls of one queue or of all, by their due time. */
  listWaits(queue?: string): readonly Wait[] {
    const waits = [...this.#waits.values()].filter((wait) => queue === undefined || wait.queue === queue)
    return waits.sort((left, right) => left.dueAt - right.dueAt)
  }

  async addFailures(failures: readonly StoredFailure[], { max, keepMs }: FailureBounds): Promise<void> {
    for (const failure of failures)
      if (!this.#failures.some(({ key }) => key === failure.key)) this.#failures.unshift(failure)
    const oldest = this.#clock.now() - keepMs
    this.#failures = this.#failures.filter(({ at }) => at >= oldest)
    this.#dropped += this.#failures.sort((left, right) => (isBefore(left, right) ? 1 : -1)).splice(max).length
  }

  async listFailures({
    task,
    callId,
    since = 0,
    before,
    limit,
  }: FailurePage): Promise<readonly StoredFailure[]> {
    return this.#failures
      .filter((each) => each.task === (task ?? each.task) && each.callId === (callId ?? each.callId))
      .filter((each) => each.at >= since && (before === undefined || isBefore(each, before)))
      .slice(0, limit)
  }

  async removeFailure(key: string): Promise<boolean> {
    const index = this.#failures.findIndex((each) => each.key === key)
    if (index >= 0) this.#failures.splice(index, 1)
    return index >= 0
  }

  async countFailures(): Promise<FailureCounts> {
    return { kept: this.#failures.length, dropped: this.#dropped }
  }

  #write(write: JournalWrite): JournalAnswer {
    const { key, action, run = '', entries, keepMs, wait } = write
    const now = this.#clock.now()
    const journal: Journal = this.#find(key) ?? {
      entries: new Map(),
      owner: null,
      isWoken: false,
      expiresAt: 0,
    }
    if (!this.#accepts(write, journal)) return { isAccepted: false, added: 0, now, entries: [] }
    this.#journals.set(key, journal)
    if (action === 'reset') journal.entries.clear()
    const { size } = journal.entries
    for (const { name, value } of entries)
      if (!journal.entries.has(name)) journal.entries.set(name, { name, value, at: now })
    const added = journal.entries.size - size
    if (action !== 'put' || added > 0) journal.expiresAt = now + keepMs
    if (action === 'release' || action === 'resumed') this.#waits.delete(key)
    if (wait !== undefined) {
      this.#waits.set(key, { ...wait, key, run })
      if (journal.isWoken || wait.watches.some((each) => this.#find(each)))
        this.#makeDue(this.#waits.get(key))
    }
    if (action === 'open') journal.owner = run
    if (action === 'release') Object.assign(journal, { owner: null, isWoken: false })
    if (action === 'put' && added > 0)
      for (const each of this.#waits.values()) if (each.watches.includes(key)) this.#makeDue(each)
    return { isAccepted: true, added, now, entries: action === 'open' ? [...journal.entries.values()] : [] }
  }

  #accepts({ key, action, run = '' }: JournalWrite, { owner }: Journal): boolean {
    if (action === 'put' || action === 'open') return true
    if (action === 'standby') return owner !== null
    return run === (action === 'resumed' ? this.#waits.get(key)?.run : owner)
  }

  #find(key: string): Journal | undefined {
    const journal = this.#journals.get(key)
    return this.#waits.has(key) || (journal?.expiresAt ?? 0) > this.#clock.now() ? journal : undefined
  }

  #makeDue(wait: Wait | undefined): void {
    if (wait !== undefined) wait.dueAt = Math.min(wait.dueAt, this.#clock.now())
  }

  #delete(keys: readonly string[]): number {
    for (const key of keys) {
      this.#journals.delete(key)
      this.#waits.delete(key)
    }
    return keys.length
  }

  #report(): void {
    for (const listener of this.#listeners) listener()
  }
}
