import type { Instant } from '../encoding/json.ts'
import type { NotificationRecord, NotificationRules, NotificationState } from '../runs/notification.ts'
import type { Page } from './page.ts'
import type { HiddenTeams } from './team-store.ts'

export type NotificationOutcome =
  | { readonly state: 'delivered' }
  | { readonly state: 'pending'; readonly error: string; readonly retryInMs: number }
  | { readonly state: 'failed'; readonly error: string }

export interface NotificationBacklog {
  readonly dueTargets: readonly string[]
  /** The age of the oldest pending notification, or 0 if there is none. */
  readonly oldestMs: number
}

export interface NotificationQuery extends HiddenTeams {
  readonly limit: number
  readonly cursor?: string
  readonly state?: NotificationState
  readonly runId?: string
}

/**
 * The outbox of notifications. The store fills it in the transaction that ends a run, by the rules of the run's DAG
 * version and those of the installation. All times are the database's.
 */
export interface NotificationStore {
  /** Sets the rules for all DAGs, and returns those that it has replaced. */
  setNotificationDefaults(rules: NotificationRules | null): Promise<NotificationRules | null>
  /** Turns deadlines that have passed into notifications, each once, and returns how many deadlines it took. */
  expireRunDeadlines(batch: { readonly limit: number }): Promise<number>
  readNotificationBacklog(): Promise<NotificationBacklog>
  /** Begins an attempt of notifications that are due. Those that are not settled are due again after `leaseMs`. */
  claimNotifications(claim: {
    readonly target: string
    readonly limit: number
    readonly leaseMs: number
  }): Promise<readonly NotificationRecord[]>
  /** A failure is ignored if a later attempt has begun. A delivery always counts. */
  settleNotification(
    claimed: Pick<NotificationRecord, 'id' | 'attempts'>,
    outcome: NotificationOutcome,
  ): Promise<void>
  /** Makes a notification due at once, whatever its state. Returns null if there is no such notification. */
  resendNotification(id: string): Promise<NotificationRecord | null>
  /** Lists the newest first. */
  listNotifications(query: NotificationQuery): Promise<Page<NotificationRecord>>
  /** Deletes one batch of those that are not pending, and returns how many. */
  deleteOldNotifications(batch: { readonly madeBefore: Instant; readonly limit: number }): Promise<number>
}
