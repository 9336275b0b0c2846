/** A message that waits for its transaction to commit, and then for its delay to pass. */
export interface OutboxEntry {
  readonly message: string
  readonly delayMs: number
}

/**
 * A message that begins with `{"broker":"MARK"` is meant for that broker. An operation sees the messages with these marks and
 * those without any. With null it sees all.
 */
export type OutboxMarks = readonly string[] | null

/** The caller's transaction, as it was when the call was made. */
export interface MarkedTransaction {
  readonly client: object
  /** Its `txid_current()`. */
  readonly id: Promise<string>
  /** The call set the transaction's `celeriac.last_call` to this number, which grows with each call. */
  readonly serial: number
}

/**
 * A table in the application's own database that holds calls until they are published. All methods throw AppError:
 * STORE_UNAVAILABLE when the database cannot be reached.
 */
export interface CallOutbox {
  /** Opens connections, and creates the table if it is missing. */
  start(): Promise<void>
  stop(): Promise<void>
  /**
   * Inserts all entries or none through the caller's transaction. Throws CONFIG_INVALID if `transaction` is none, has
   * ended, or belongs to another database. An error of the caller's driver is passed on as it is.
   */
  add(transaction: MarkedTransaction, entries: readonly OutboxEntry[]): Promise<void>
  /**
   * Locks a batch of due messages, oldest first, and passes it to `publish`, which answers with null for each message that
   * the broker has, and with a reason otherwise. The former are deleted and the latter postponed. If the process dies
   * first, the batch is due again at once. Resolves with the size of the batch.
   */
  relay(
    publish: (messages: readonly string[]) => Promise<readonly (string | null)[]>,
    marks: OutboxMarks,
  ): Promise<number>
  /** Lists the marks of the due messages, each with the age of its oldest. */
  listMarks(): Promise<readonly { readonly mark: string; readonly overdueMs: number }[]>
  /** This and the following methods select the messages that contain one of the texts. They read the whole table. */
  count(
    texts: readonly string[],
    marks: OutboxMarks,
  ): Promise<{ readonly due: number; readonly delayed: number }>
  /** Gives the newest few. */
  find(texts: readonly string[], marks: OutboxMarks): Promise<readonly string[]>
  delete(texts: readonly string[], marks: OutboxMarks, withDelayed: boolean): Promise<number>
}
