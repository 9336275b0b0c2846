import type { Instant, JsonObject } from '../encoding/json.ts'
import type { PlanOperator } from '../plans/plan.ts'
import type { RunHead } from '../runs/run.ts'

/** The tags and the note that people have put on a run. They are deleted with the run. */
export interface RunAnnotations {
  /** In alphabetical order. */
  readonly tags: readonly string[]
  readonly note: { readonly text: string; readonly by: string; readonly at: Instant } | null
}

export interface RunAnnotationChange {
  readonly runId: string
  readonly addTags: readonly string[]
  readonly removeTags: readonly string[]
  /** Null removes the note, and undefined keeps it. */
  readonly note: string | null | undefined
  readonly by: string
}

/** The settings and results of a run, as a table of experiments shows them. */
export interface RunOutcome {
  readonly head: RunHead
  /** The last operators of its plan, each with the metrics that it has reported. */
  readonly operators: readonly {
    readonly operator: PlanOperator
    readonly metrics: JsonObject
    readonly positiveLabel?: string
    readonly warningCodes?: readonly string[]
  }[]
  readonly operatorCount: number
  /** The git commit that its DAG version was published from. */
  readonly commit?: string
  /** The model versions that the run has registered. */
  readonly models: readonly { readonly name: string; readonly version: number }[]
}

/** Reads many runs at once for lists, and keeps their tags and notes. The engine does not use it. */
export interface ExperimentStore {
  /** Runs that do not exist are left out, here and below. */
  findRunAnnotations(runIds: readonly string[]): Promise<ReadonlyMap<string, RunAnnotations>>
  /** Returns null if there is no such run. Throws VALIDATION_BODY_INVALID if it would have more than `maxRunTags`. */
  annotateRun(change: RunAnnotationChange): Promise<RunAnnotations | null>
  /** Counts the operators of each run whose outputs came from the cache. Runs without any are left out. */
  countCacheHits(runIds: readonly string[]): Promise<ReadonlyMap<string, number>>
  findRunOutcomes(query: {
    readonly runIds: readonly string[]
    readonly maxOperators: number
  }): Promise<ReadonlyMap<string, RunOutcome>>
}
