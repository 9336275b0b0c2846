import { createContext } from 'react'

/** What an editor shows on an operator beside what it is. */
export interface OperatorMark {
  readonly errors: number
  readonly warnings: number
  /** One problem on each line. */
  readonly text: string
}

export interface ShownProblem {
  readonly operator_id?: string | undefined
  readonly severity: 'error' | 'warning'
  readonly text: string
}

export function markProblems(problems: readonly ShownProblem[]): ReadonlyMap<string, OperatorMark> {
  const marks = new Map<string, OperatorMark>()
  for (const { operator_id: id, severity, text } of problems) {
    if (id === undefined) continue
    const old = marks.get(id)
    marks.set(id, {
      errors: (old?.errors ?? 0) + Number(severity === 'error'),
      warnings: (old?.warnings ?? 0) + Number(severity === 'warning'),
      text: old === undefined ? text : `${old.text}\n${text}`,
    })
  }
  return marks
}

/** The outcome of an operator in a trial. */
interface OperatorResult {
  /** Set if the operator, or one upstream, was edited since, or its data set was replaced. */
  readonly change: 'own' | 'data' | 'upstream' | null
}

export interface OperatorMarks {
  readonly results?: ReadonlyMap<string, OperatorResult>
  readonly problems: ReadonlyMap<string, OperatorMark>
  /** Null: none is faded. */
  readonly clear: ReadonlySet<string> | null
  /** What a screen reader hears of an operator, ports and problems included. */
  readonly describe: ((id: string) => string) | null
}

export const noMarks: OperatorMarks = { problems: new Map(), clear: null, describe: null }
export const OperatorMarksContext = createContext(noMarks)
