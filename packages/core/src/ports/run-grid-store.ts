import type { Instant } from '../encoding/json.ts'
import type { Reuse } from '../runs/reuse.ts'
import type { RunContext } from '../runs/run-context.ts'
import type { RunTrigger } from '../runs/run-origin.ts'
import type { ScheduleRecord } from '../schedules/schedule.ts'
import type { OperatorTaskState, RunState } from '../state-machine/states.ts'
import type { Page } from './page.ts'

/** A run at its place in the history of its DAG. */
export interface GridRun {
  readonly id: string
  readonly dagId: string
  readonly dagVersion: number
  readonly state: RunState
  readonly version: number
  /** Its due time, or else the time of its submission. */
  readonly at: Instant
  readonly createdAt: Instant
  readonly startedAt: Instant | null
  readonly finishedAt: Instant | null
  readonly context: RunContext | null
  readonly trigger: RunTrigger
  readonly isDraft: boolean
  readonly isPartial: boolean
  readonly isChild: boolean
  readonly backfillLimit: number | null
  readonly eventDepth: number | null
  /** Its own id, unless it is a replacement. */
  readonly originalId: string
  /** It is a replacement that runs or reuses every operator. */
  readonly coversOriginal: boolean
  /**
   * For a failed or cancelled run: its latest replacement, or else the latest later run of the whole DAG for the same times
   * and values. Cancelled runs do not count.
   */
  readonly supersededBy: string | null
}

export interface GridRunQuery {
  readonly dagId: string
  readonly limit: number
  readonly cursor?: string | undefined
  readonly states?: readonly RunState[] | undefined
  /** Bounds of `at`. `until` is exclusive. */
  readonly from?: Instant | undefined
  readonly until?: Instant | undefined
  readonly includeDrafts?: boolean
}

export interface GridCellDetail {
  readonly ordinal: number
  readonly attempt?: number
  readonly reuse?: Reuse['kind']
  readonly items?: number
  readonly failed_items?: number
}

/** The operator tasks of a run, by ordinal. */
export interface GridCells {
  readonly runId: string
  readonly states: readonly OperatorTaskState[]
  readonly durationsMs: readonly (number | null)[]
  /** Only for tasks that were repeated, reused or have items. */
  readonly details: readonly GridCellDetail[]
}

/** The backfill requests of a DAG that still have open runs, taken together. */
export interface BackfillProgress {
  readonly counts: Partial<Record<RunState, number>>
  readonly firstDueAt: string
  readonly lastDueAt: string
}

/** Queries for the history of a DAG. The engine uses none of them. */
export interface RunGridStore {
  /** Lists the latest `at` first. */
  listGridRuns(query: GridRunQuery): Promise<Page<GridRun>>
  /** The first runs that `listGridRuns` lists for each of the DAGs, without drafts. */
  listRecentRuns(query: {
    readonly dagIds: readonly string[]
    readonly limit: number
  }): Promise<readonly GridRun[]>
  /** Unknown ids are left out. */
  findGridRuns(ids: readonly string[]): Promise<readonly GridRun[]>
  findGridCells(runIds: readonly string[]): Promise<readonly GridCells[]>
  /** The ids of a version's operators, by ordinal. The version must exist. */
  listOperatorIds(version: { readonly dagId: string; readonly version: number }): Promise<readonly string[]>
  findBackfillProgress(dagId: string): Promise<BackfillProgress | null>
  /** The schedules that start these DAGs, by name. */
  listSchedulesOfDags(
    dagIds: readonly string[],
  ): Promise<readonly (ScheduleRecord & { readonly dagId: string })[]>
  /** Maps ids to names. Texts that are not the id of a DAG are left out. */
  findDagNames(ids: readonly string[]): Promise<ReadonlyMap<string, string>>
}
