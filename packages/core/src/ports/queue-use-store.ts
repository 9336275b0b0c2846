/** Everything in the database that names a queue. A null queue is the default queue of plain tasks. */
export interface QueueUses {
  /** From the newest version of each DAG: one entry per executor, and one per queue of its task operators. */
  readonly dags: readonly {
    readonly name: string
    readonly executor: string | null
    readonly queue: string | null
    readonly broker?: 'tasks' | null
  }[]
  /** Enabled schedules of plain tasks. */
  readonly schedules: readonly { readonly name: string; readonly queue: string | null }[]
  /** The queues of the latest recorded calls, and of the oldest and newest waiting call of each task. */
  readonly calls: readonly string[]
}

/** Brokers cannot list their queues, so the names must come from those who use them. */
export interface QueueUseStore {
  listQueueUses(): Promise<QueueUses>
}
