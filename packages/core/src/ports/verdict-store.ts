import type { Instant } from '../encoding/json.ts'
import type { OutputHistory } from '../verdicts/compare-run.ts'

/** A scheduled run that has succeeded and awaits its verdicts. It is queued in the transaction that ends it. */
export interface UnjudgedRun {
  readonly runId: string
  /** The version of the run's head when it ended. A rerun is queued again with another. */
  readonly runVersion: number
  readonly dagId: string
  readonly schedule: string
  readonly isReplacement: boolean
  readonly createdAt: Instant
  readonly waitedMs: number
}

export interface RunVerdict {
  readonly ordinal: number
  readonly operatorId: string
  readonly attempt: number
  readonly code: string
  readonly message: string
}

export interface Judgement {
  /** The key of the run's occurrence in the attention list. */
  readonly key: string
  /** The version of the history that the run was compared with. */
  readonly historyVersion: number
  /** Null leaves the history as it is. */
  readonly history: OutputHistory | null
  /** The verdicts to add to the operators' warnings. */
  readonly added: readonly RunVerdict[]
  /** The verdicts to notify of. The attention list shows the first. */
  readonly reported: readonly RunVerdict[]
}

export interface VerdictStore {
  /** Oldest first. */
  listUnjudgedRuns(limit: number): Promise<readonly UnjudgedRun[]>
  /** The version is 0 if there is no history yet. */
  findOutputHistory(
    run: UnjudgedRun,
  ): Promise<{ readonly version: number; readonly history: OutputHistory | null }>
  /**
   * Stores everything and dequeues the run, in one transaction. Returns false and changes nothing if the run or the
   * history has changed since it was read, as when another scheduler was faster.
   */
  recordJudgement(run: UnjudgedRun, judgement: Judgement): Promise<boolean>
}
