import type { Role } from '../access/access.ts'
import type { Instant } from '../encoding/json.ts'
import type { OperatorTask, RunHead } from '../runs/run.ts'
import type { OperatorTaskState } from '../state-machine/states.ts'
import type { Page } from './page.ts'
import type { HiddenTeams } from './team-store.ts'

/** States that no item is in are left out. */
export type ItemCounts = Partial<Record<OperatorTaskState, number>>

export interface ItemQuery {
  readonly runId: string
  /** The ordinal of the `for_each` operator. */
  readonly of: number
  readonly states?: readonly OperatorTaskState[]
  readonly limit: number
  readonly cursor?: string
}

/** An operator task that waits for a decision. */
export interface OpenApproval {
  readonly runId: string
  readonly dagName: string
  readonly ordinal: number
  readonly operatorId: string
  readonly attempt: number
  readonly question: string | null
  readonly role: Role
  readonly since: Instant
  readonly deadlineAt: Instant | null
  readonly submittedBy: string | null
  readonly isDraft: boolean
  readonly context: NonNullable<RunHead['context']> | null
  readonly parent: NonNullable<RunHead['parent']> | null
}

export const waitKinds = ['time', 'poll', 'approval', 'run', 'items'] as const
export type WaitKind = (typeof waitKinds)[number]

/** Reads what people look at, without loading whole runs. */
export interface RunViewStore {
  /** Lists the items of the operator's current list, in its order. */
  listItemTasks(query: ItemQuery): Promise<Page<OperatorTask>>
  /** Lists the oldest first. */
  listOpenApprovals(
    query: HiddenTeams & {
      readonly runId?: string
      readonly limit: number
      readonly cursor?: string
    },
  ): Promise<Page<OpenApproval>>
  /** Counts the operator tasks in the state `waiting`. */
  countWaits(): Promise<Partial<Record<WaitKind, number>>>
}
