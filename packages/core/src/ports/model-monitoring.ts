import type { Instant } from '../encoding/json.ts'

/** The settings stay when a log is turned off, because its files must still expire and take labels. */
export interface PredictionLogSettings {
  readonly isOn: boolean
  /** The column of a request that identifies a row. Null: the request id and the row number do. */
  readonly key: string | null
  readonly inputs: readonly string[]
  /** The share of the keys that is logged, up to 1. */
  readonly sample: number
  readonly keepDays: number
}

/** The live error of one version on one UTC day. A trigger stores it with the success of `monitor_model`. */
export interface ModelDay {
  readonly name: string
  readonly version: number
  /** Such as 2027-01-31. */
  readonly day: string
  readonly predictions: number
  readonly labels: number
  /** The measure of `error` and `heldOut`. A day without labels has none of the three. */
  readonly loss: string | null
  readonly error: number | null
  readonly heldOut: number | null
  /** The verdict on the seven labelled days that end here. Null: no run has judged them. */
  readonly isWorse: boolean | null
  readonly metrics: Readonly<Record<string, number>>
  readonly measuredAt: Instant
}

export interface ModelMonitoring {
  /** Null: there is no such model, or its log was never on. */
  findPredictionLog(name: string): Promise<PredictionLogSettings | null>
  /** Raises the model's revision, so that gateways notice. Throws NOT_FOUND_MODEL. */
  setPredictionLog(name: string, settings: PredictionLogSettings): Promise<void>
  /** Newest first. */
  listModelDays(query: {
    readonly name: string
    readonly version?: number | undefined
    readonly limit: number
  }): Promise<readonly ModelDay[]>
  /** The latest labelled day of each version that is not archived, newest first. `label_delay` withdraws younger days. */
  listLatestModelDays(limit: number): Promise<readonly (ModelDay & { readonly isServing: boolean })[]>
}
