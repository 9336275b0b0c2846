export interface LeaseRequest {
  readonly key: string
  /** Names one run of a task, not the task: a redelivered copy is another holder. */
  readonly holder: string
  /** The key has at most this many holders. */
  readonly max: number
  readonly leaseMs: number
}

export interface LeaseAnswer {
  readonly isGranted: boolean
  /** Counts the key's new leases, so that workers can estimate its pace. It restarts after an idle time. */
  readonly grants: number
}

export interface TurnRequest {
  readonly key: string
  /** The least time between two turns. */
  readonly intervalMs: number
  /** The turn is taken only if it comes within this time. */
  readonly withinMs: number
}

export interface LimitRecord {
  /** Both are null if the key has no record. */
  readonly value: string | null
  readonly version: string | null
  /** The store's clock, in epoch milliseconds. */
  readonly now: number
}

export interface RecordSwap {
  readonly key: string
  /** The version that was read. */
  readonly expected: string | null
  readonly value: string
  readonly keepMs: number
}

/**
 * The state that workers share to enforce task limits. Every operation is atomic and uses the store's own clock. A key
 * is used for leases, for turns or for a record, never for two of them. Operations throw AppError STORE_UNAVAILABLE.
 */
export interface TaskLimitStore {
  /** Idempotent, and can be repeated after a failure. */
  start(): Promise<void>
  /** Idempotent; legal before `start`. */
  stop(): Promise<void>
  /** Grants a lease if the key has room. A holder whose lease has not expired always gets it renewed. */
  acquireLease(request: LeaseRequest): Promise<LeaseAnswer>
  releaseLease(lease: Pick<LeaseRequest, 'key' | 'holder'>): Promise<void>
  /** Resolves with the time until the key's next turn. That turn is taken if the time is at most `withinMs`. */
  takeTurn(request: TurnRequest): Promise<number>
  readRecord(key: string): Promise<LimitRecord>
  /** Compare-and-swap: resolves with false, and writes nothing, if the record has another version. */
  swapRecord(swap: RecordSwap): Promise<boolean>
  /** Deletes up to `limit` expired keys where the server does not, and resolves with their number. */
  removeExpired(limit: number): Promise<number>
}
