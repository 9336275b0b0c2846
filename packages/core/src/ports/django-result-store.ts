/** The columns of `django_celery_results_taskresult` that both sides write. `result` and `meta` are serialized text. */
export interface DjangoResultRow {
  readonly taskId: string
  readonly status: string
  readonly result: string | null
  readonly traceback: string | null
  readonly meta: string | null
  /** ISO 8601. Null writes the time of the database. */
  readonly dateDone: string | null
  /** Sets `date_started`, if the table has it. */
  readonly hasStarted?: boolean
  /** This and the following fields are Celery's extended result. Null keeps the stored value. */
  readonly taskName: string | null
  readonly worker: string | null
  readonly taskArgs?: string | null
  readonly taskKwargs?: string | null
  readonly periodicTaskName?: string | null
}

export interface DjangoResultVersion extends DjangoResultRow {
  readonly contentType: string
  /** Differs after each write, and is never 0. */
  readonly change: number
}

/** The state of a chord after members were counted. `members` is a JSON list of Celery's result tuples. */
export type DjangoChordCount =
  | { readonly kind: 'waiting'; readonly counted: number; readonly size: number | null }
  /** The header is complete, and `holder` may publish the body for another `remainingMs`. */
  | {
      readonly kind: 'claimed'
      readonly holder: string
      readonly remainingMs: number
      readonly members: string
    }
  /** The chord has ended, or was never opened in this database. */
  | { readonly kind: 'unknown' }

/**
 * The tables of django-celery-results, which Django's migrations own. Each method is one transaction. All methods throw
 * AppError: STORE_UNAVAILABLE when the database is unreachable or refuses writes.
 */
export interface DjangoResultStore {
  /** Connects and inspects the tables. @throws AppError CONFIG_RESULT_BACKEND when they are missing or too old */
  start(): Promise<void>
  stop(): Promise<void>

  /**
   * Writes states as JSON. A stored SUCCESS stays; FAILURE and REVOKED are replaced only by a final state, and with
   * `keepsFinal` not at all. Task ids differ within one call.
   */
  storeResults(rows: readonly DjangoResultRow[], options?: { readonly keepsFinal: boolean }): Promise<void>
  /** Returns the rows whose change number differs from the given one. 0 matches no row, so it returns any that exists. */
  findChangedResults(
    seen: readonly { readonly taskId: string; readonly change: number }[],
  ): Promise<readonly DjangoResultVersion[]>
  deleteResults(taskIds: readonly string[]): Promise<void>

  /** `result` is Celery's result tuple as JSON. */
  saveGroup(groupId: string, result: string): Promise<void>
  findGroup(groupId: string): Promise<Pick<DjangoResultVersion, 'contentType' | 'result'> | null>
  deleteGroup(groupId: string): Promise<void>

  /** Creates the counter of a chord, unless it exists. */
  openChord(chord: {
    readonly groupId: string
    readonly size: number
    readonly members: string
  }): Promise<void>
  /**
   * Counts members whose results are stored, each at most once. If the header is complete, `holder` gets the claim,
   * unless another holder's lease is still running.
   */
  countChordMembers(count: {
    readonly groupId: string
    readonly taskIds: readonly string[]
    readonly holder: string
    readonly leaseMs: number
  }): Promise<DjangoChordCount>
  /** Deletes the claim. */
  endChord(groupId: string): Promise<void>

  /** Deletes at most `limit` results and as many groups that are older than `ageMs`. Returns the number of rows. */
  deleteExpired(batch: { readonly ageMs: number; readonly limit: number }): Promise<number>
}
