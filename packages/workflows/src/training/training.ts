import type { TrainBody, TrainTransform } from '@celeriac/contracts'
import type { JsonObject, JsonValue } from '@celeriac/core'
import type { AlgorithmManifest } from '@celeriac/dag'

/** A request without its short forms, checked. */
export interface Training {
  readonly trainer: AlgorithmManifest
  readonly dataset: number
  /** With target and features in them, under the trainer's own names. */
  readonly params: JsonObject
  /** Null: the trainer takes none. */
  readonly target: string | null
  /** What is read of the data set; null: all of it. */
  readonly columns: readonly string[] | null
  readonly transforms: readonly TrainingTransform[]
  /** Columns that are read, for the split for example, and taken out in front of the trainer. */
  readonly withheld: readonly string[]
  readonly split: TrainingSplit | null
  /** Whether a step of its own drops the rows without a label. Local trainers do that themselves. */
  readonly dropsUnlabelled: boolean
  /** Null: nothing is evaluated. */
  readonly evaluation: { readonly evaluator: string; readonly params: JsonObject } | null
  readonly deploy: TrainBody['deploy']
  /** Without `train-`. */
  readonly name: string
}

export interface TrainingTransform {
  readonly type: TrainTransform
  readonly algorithm: string
  readonly params: JsonObject
}

export type TrainingSplit =
  | Extract<TrainBody['split'], { column: string }>
  | (Extract<TrainBody['split'], { test: number }> & {
      readonly group?: string
      /** Present if the latest rows are held out; null if the rows are already in the order of time. */
      readonly time?: string | null
    })

/** The latest rows say most about tomorrow, so the model that serves must not go without them. */
export const hasFinalFit = ({ split, deploy }: Pick<Training, 'split' | 'deploy'>): boolean =>
  deploy !== undefined && split !== null && 'test' in split && split.time !== undefined

/** What is learnt from what, and the parameters that say so to the trainer. */
export interface Learnt {
  readonly target: string | null
  readonly features: readonly string[] | null
  readonly params: JsonObject
}

/** Whether a trainer learns from labels. */
export const isSupervisedTrainer = ({ params }: AlgorithmManifest): boolean =>
  Object.hasOwn(params.properties, 'y_col')

export const textOf = (value: JsonValue | undefined): string | null =>
  typeof value === 'string' ? value : null

/** The names in a parameter that holds one or a list of them. */
export const namesIn = (value: unknown): string[] => [value].flat().filter((name) => typeof name === 'string')

/** Target, weight and group: the trainer needs them as they are, and they are no features. */
export const labelsOf = ({ target, params }: Pick<Learnt, 'target' | 'params'>): string[] =>
  namesIn([target, params['weight_col'], params['group_col']])
