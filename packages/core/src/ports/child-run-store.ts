import type { JsonObject } from '../encoding/json.ts'
import type { PoolChoice } from '../plans/plan.ts'
import type { RunOrigin, RunStamp } from '../runs/run-origin.ts'
import type { RunHead, RunParent } from '../runs/run.ts'

export interface NewChildRun
  extends PoolChoice, RunOrigin, Pick<RunHead, 'id' | 'dagId' | 'dagVersion' | 'context' | 'datasets'> {
  readonly parent: RunParent
}

export interface CreatedChildRun {
  readonly id: string
  /** False while it waits for the limit of its own DAG. */
  readonly isAdmitted: boolean
}

/** A child that release 0.3 created, and that therefore has no `WorkIdentity`. */
export interface UnlinkedChild extends RunStamp {
  readonly operatorId: string
  readonly parameters: JsonObject | null
}

/** Runs that an operator of another run has started. */
export interface ChildRunStore {
  /**
   * Inserts runs as `createRun` does, in one statement, and returns those that exist afterwards. An id that is taken
   * changes nothing. A child whose parent or DAG version is missing is left out.
   *
   * A child takes its parent's partition, submitter, trace and refusal of the cache.
   * The overall limits neither hold nor count it, so only its own DAG's limit of active runs can make it wait.
   */
  createChildRuns(children: readonly NewChildRun[]): Promise<readonly CreatedChildRun[]>
  /** All children that the run has started, in any order. */
  listChildRuns(parentId: string): Promise<readonly Pick<RunHead, 'id' | 'state' | 'version'>[]>
  listUnlinkedChildren(parentIds: readonly string[]): Promise<readonly UnlinkedChild[]>
}
