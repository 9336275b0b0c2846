import type { JsonObject } from '@celeriac/core'
import { createContext } from 'react'
import type { Algorithms } from '../api/algorithms.ts'
import type { PreviewTable } from '../preview/preview-state.ts'
import type { ColumnChoice } from './columns-at.ts'

export interface FormInput {
  readonly name: string
  /** The title of the operator that feeds the port. Null: the port has no edge. */
  readonly source: string | null
  /** Null: not known before a run. */
  readonly columns: readonly ColumnChoice[] | null
  readonly isGuess?: boolean
}

/** The suggestions that the fields of one operator can offer. */
export interface FormScope {
  readonly inputs: readonly FormInput[]
  /** The columns of the first input, or of the data set that the operator reads. */
  readonly columns: readonly ColumnChoice[] | null
  /** The preview of the first input, whose values are suggested. */
  readonly sample?: PreviewTable | undefined
  readonly params: JsonObject
  readonly algorithms: Algorithms
  /** A disabled fieldset does not reach code editors, so they read this. */
  readonly isOff: boolean
}

export const FormScopeContext = createContext<FormScope>({
  inputs: [],
  columns: null,
  params: {},
  algorithms: new Map(),
  isOff: false,
})
