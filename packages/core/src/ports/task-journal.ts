/** Keys and names are printable ASCII without spaces. Times are epoch milliseconds. */
export interface JournalEntry {
  readonly name: string
  readonly value: string
  /** When it was written, by the store's clock. */
  readonly at: number
}

/** A call that its journal keeps until it is due. Such a journal never expires. */
export interface JournalWait {
  readonly queue: string
  readonly dueAt: number
  readonly message: string
  /** The call is due as soon as one of these journals exists. */
  readonly watches: readonly string[]
  /** The call also holds a place in the lines, where it is counted too. */
  readonly isInLine: boolean
}

export interface JournalWrite {
  readonly key: string
  /**
   * - `put`: writes without an owner, and wakes the calls that watch the journal;
   * - `open`: makes `run` the owner, and answers with all entries;
   * - `append`: is refused unless `run` is the owner;
   * - `reset`: as `append`, but deletes the entries first;
   * - `release`: as `append`, but leaves the journal without an owner, and with `wait` or none;
   * - `standby`: sets `wait`, and is refused unless the journal has an owner;
   * - `resumed`: removes the wait, and is refused unless `run` has set it.
   */
  readonly action: 'put' | 'open' | 'append' | 'reset' | 'release' | 'standby' | 'resumed'
  /** Names one execution of a handler. */
  readonly run?: string
  /** The first write of a name wins. */
  readonly entries: readonly Omit<JournalEntry, 'at'>[]
  /** The journal is kept this long from now. A `put` that adds nothing does not extend it. */
  readonly keepMs: number
  readonly wait?: JournalWait
  /** A store that is out of memory refuses to create the journal. */
  readonly needsRoom?: boolean
}

export interface JournalAnswer {
  readonly isAccepted: boolean
  /** The number of entries that were new. */
  readonly added: number
  readonly now: number
  /** Empty unless the journal was opened. */
  readonly entries: readonly JournalEntry[]
}

export interface JournalContents {
  readonly now: number
  /** In the order of their writing. A journal that does not exist has none. */
  readonly entries: readonly JournalEntry[]
  readonly isWaiting: boolean
}

export interface DueCalls {
  readonly calls: readonly {
    readonly key: string
    /** The run that has set the wait. */
    readonly run: string
    readonly owner: string | null
    readonly message: string
  }[]
  readonly nextInMs: number | null
}

export interface FoundWaits {
  /** In the order of their keys. */
  readonly waits: readonly (Pick<JournalWait, 'queue' | 'dueAt' | 'message'> & { readonly key: string })[]
  /** Pass it as `after` to go on. A page may be short or empty although more follow. */
  readonly next: string | null
}

export interface WaitCounts {
  /** The calls that are not due. */
  readonly waiting: number
  /** The calls that only need a worker. */
  readonly due: number
  /** Those of both that the lines count too. */
  readonly inLine: number
}

export interface StoredFailure {
  /** Unique. Adding a key again changes nothing. */
  readonly key: string
  readonly callId: string
  readonly task: string
  /** A whole number. */
  readonly at: number
  readonly value: string
}

export interface FailureBounds {
  readonly max: number
  readonly keepMs: number
}

export interface FailurePage {
  readonly task?: string | undefined
  readonly callId?: string | undefined
  /** Inclusive. Old failures are deleted only when one is added, so pass the oldest time that you want. */
  readonly since?: number | undefined
  /** The last failure of the previous page. With the key '', it is an exclusive upper bound of the time. */
  readonly before?: Pick<StoredFailure, 'at' | 'key'> | undefined
  readonly limit: number
}

export interface FailureCounts {
  readonly kept: number
  /** The failures that were deleted because the list was full. */
  readonly dropped: number
}

/** The bounded list of an application's failed calls. */
export interface TaskFailureList {
  addFailures(failures: readonly StoredFailure[], bounds: FailureBounds): Promise<void>
  /** Newest first. */
  listFailures(page: FailurePage): Promise<readonly StoredFailure[]>
  /** Resolves with false if the failure was not in the list. */
  removeFailure(key: string): Promise<boolean>
  countFailures(): Promise<FailureCounts>
}

/**
 * Ordered, named entries under a key, on the server of the limit store. Each write is atomic. A store has a scope, which
 * is the application's prefix, and sees nothing of other scopes. Operations throw AppError STORE_UNAVAILABLE.
 */
export interface TaskJournalStore extends TaskFailureList {
  start(): Promise<void>
  stop(): Promise<void>
  /** The writes of one key are applied in their order. */
  writeJournals(writes: readonly JournalWrite[]): Promise<readonly JournalAnswer[]>
  readJournals(keys: readonly string[]): Promise<readonly JournalContents[]>
  /** Resolves with the keys that begin with the prefix. */
  findJournals(prefix: string): Promise<readonly string[]>
  /** Reads the waiting calls whose keys begin with the prefix and come after `after`. */
  findWaits(prefix: string, after: string, limit: number): Promise<FoundWaits>
  /** Makes the calls under these prefixes of keys due. For a call that is running, this applies to its next wait. */
  wakeJournals(prefixes: readonly string[]): Promise<void>
  /** The calls are due again after `leaseMs`, unless they are `resumed` by then. */
  takeDueCalls(queue: string, limit: number, leaseMs: number): Promise<DueCalls>
  countWaits(queue: string): Promise<WaitCounts>
  /** Deletes up to `limit` journals of the queue's waiting calls, and resolves with their number. */
  purgeWaits(queue: string, limit: number): Promise<number>
  /** Deletes up to `limit` expired journals, and resolves with their number. */
  removeExpired(limit: number): Promise<number>
  /** Reports every change of a wait, and returns the removal of the listener. Without it, workers poll. */
  watchWaits?(listener: () => void): () => void
}
