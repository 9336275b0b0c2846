import type { CheckedRow, GivenRow, ModelSignature, Prediction, PredictionWarning } from '@celeriac/contracts'
import type { AppError, Instant, ModelVersionRecord } from '@celeriac/core'
import type { RowTexts } from '../rows/checked-rows.ts'
import type { RowReader } from '../rows/row-reader.ts'

/** What every protocol asks: native JSON, Open Inference Protocol V2, MLflow's. */
export interface PredictQuery {
  readonly name: string
  /** At most one of version and alias; neither: the model's route (champion, canary, shadow). */
  readonly version?: number
  readonly alias?: string
  /** Requests with the same key take the same side of a traffic split. */
  readonly stickyKey?: string | undefined
  readonly rows: readonly GivenRow[]
  /** Of rows that are lists; null: the order of the signature. */
  readonly columns: readonly string[] | null
  /** Of large requests, whose `rows` are empty: the rows as the chosen version takes them. Throws VALIDATION_ROW_INVALID. */
  readonly rowsFor?: (signature: ModelSignature) => Promise<RowTexts>
  /** Adds an `explanation` to each prediction. Throws VALIDATION_NOT_EXPLAINABLE, PREDICT_WORKER_OUTDATED. */
  readonly explain?: boolean
  /** Throws VALIDATION_ROW_INVALID instead of answering with warnings. */
  readonly strict?: boolean | undefined
  readonly requestId?: string | undefined
  /** When the caller stops waiting. */
  readonly deadlineAt: Instant
  /** Nobody reads the answer any more: it is not asked for. Looked at when the request is about to be sent. */
  readonly signal?: Pick<AbortSignal, 'aborted'>
}

/** Which model is asked, as in the path. */
export type ModelAddress = Pick<PredictQuery, 'name' | 'version' | 'alias'>

export interface PredictAnswer {
  readonly model: ModelVersionRecord
  /** `pinned`: the caller named a version or an alias. */
  readonly route: 'primary' | 'canary' | 'pinned'
  /** One per row, in order. */
  readonly predictions: readonly Prediction[]
  /** Waiting anywhere on the way, and scoring, in milliseconds. */
  readonly timing: { readonly queueMs: number; readonly computeMs: number }
  /** Undefined if there are none. */
  readonly warnings?: readonly PredictionWarning[] | undefined
}

/** A request that was answered. A large one has `texts`, and no `rows`. */
export interface ServedPrediction {
  readonly model: ModelVersionRecord
  readonly signature: ModelSignature
  readonly predictions: readonly Prediction[]
  readonly rows: readonly CheckedRow[]
  readonly texts?: readonly string[] | undefined
  /** The cell of the key column in each row, or null where it is absent. Integers beyond 2^53 are text. */
  readonly keys: readonly unknown[] | null
  readonly requestId: string
}

export interface PredictionLogPort {
  /** Names the column that identifies a row of this model. */
  keyOf(name: string): string | null
  /** Runs just before each answer is sent, so it must defer its work and never throw. */
  append(served: ServedPrediction): void
}

/**
 * Synchronous predictions as all protocols see them. Throws NOT_FOUND_MODEL, CONFLICT_MODEL_ARCHIVED,
 * VALIDATION_ROW_INVALID (`details.fields`: RowProblem[]), PREDICT_DEADLINE, PREDICT_SHED.
 */
export interface PredictService {
  /**
   * For routes, before they read a body: throws PREDICT_SHED when a prediction of this model would be refused anyway.
   * Costs next to nothing. `predict` decides for itself all the same.
   */
  refuse(name: string, remainingMs: number): void
  /**
   * The refusal of one more prediction, whatever is in it, while as many of this model wait as it can answer soon: the
   * same error each time, since it is given thousands of times a second. Counts it. Null: it may be asked.
   */
  overload(name: string): AppError | null
  predict(query: PredictQuery): Promise<PredictAnswer>
  /** Reads large bodies beside the event loop; where there is none they are read in it. */
  readonly rowReader?: Pick<RowReader, 'read'> | undefined
  /** The version that such a query would be answered by (the primary, of a split), and what its rows must be like. */
  describe(query: ModelAddress): Promise<{
    readonly model: ModelVersionRecord
    readonly signature: ModelSignature
    /** The key column of the prediction log. */
    readonly key?: string | null
  }>
}
