import type { Inbox } from './batch/inbox.ts'
import type { WaitingWork } from './demand/waiting-work.ts'
import type { Dispatcher } from './dispatch/dispatcher.ts'
import type { EngineDeps } from './engine-deps.ts'
import type { DatabaseWatch } from './partitions/database-watch.ts'
import type { Ownership } from './partitions/ownership.ts'
import type { RunCache } from './runs/run-cache.ts'
import type { SetAside } from './runs/set-aside.ts'

/** What the parts of one engine share. A part that wants a run to change sends an event to the inbox. */
export interface EngineState extends EngineDeps {
  readonly inbox: Inbox
  readonly dispatcher: Dispatcher
  readonly waits: WaitingWork
  readonly database: DatabaseWatch
  /** Every part reads it, and only `Partitions` changes it. */
  readonly ownership: Ownership
  /** Every part reads it, and only `Runs` adds and removes runs. */
  readonly cache: RunCache
  readonly setAside: SetAside
}
