import type { AppJournal } from '../journal/app-journal.ts'
import type { LeaseDeps } from '../limits/lease.ts'
import type { TaskRunDeps } from '../worker/plain/task-run.ts'
import type { CodeVersions } from './code-versions.ts'

/** The worker, as its durable calls need it. */
export interface DurableDeps extends TaskRunDeps {
  readonly journal: AppJournal
  readonly versions: CodeVersions
  readonly leases: LeaseDeps
  /** Repeats a call of the journal until the store answers. @throws Abandoned */
  insist<Result>(work: () => Promise<Result>): Promise<Result>
  /** Logs a problem of the store, at most once a minute. */
  reportStore(err: unknown): void
  /** @throws Abandoned */
  revoke(taskIds: readonly string[], terminate?: boolean): Promise<void>
  /** Deletes expired journals and needless events in the background, unless that was done lately. */
  cleanUp(): void
  /** A call of this queue may be due. */
  poll(queue: string): void
  /** Gives other workers a head start on this queue's due calls. Returns true if they had one already. */
  standBack(queue: string, storeNow: number, forMs: number): boolean
}
