import type { OperatorTaskView } from '@celeriac/contracts/http'
import { createContext, type ReactNode } from 'react'

/** What an editor shows on an operator beside what it is. */
export interface OperatorMark {
  readonly errors: number
  readonly warnings: number
}

/** The outcome of an operator in a trial. */
export interface OperatorResult {
  readonly task: Pick<OperatorTaskView, 'outputs' | 'error'>
  /** Set if the operator, or one upstream, was edited since, or its data set was replaced. */
  readonly change: 'own' | 'data' | 'upstream' | null
}

export interface OperatorMarks {
  readonly results?: ReadonlyMap<string, OperatorResult>
  /** Buttons beside the selected operator. */
  readonly toolbar?: ReactNode
  readonly problems: ReadonlyMap<string, OperatorMark>
  /** Null: none is faded. */
  readonly clear: ReadonlySet<string> | null
  /** What a screen reader hears of an operator, ports and problems included. */
  readonly describe: ((id: string) => string) | null
}

export const noMarks: OperatorMarks = { problems: new Map(), clear: null, describe: null }
export const OperatorMarksContext = createContext(noMarks)
