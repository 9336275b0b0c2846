import { useMemo } from 'react'
import { describeAtField, findPrompt } from '../../forms/problem-words.ts'
import { markProblems, type OperatorMark, type ShownProblem } from '../../graph/operator-marks.ts'
import { problemText, warningText } from '../../text/server-text.ts'
import { useTrialResults } from '../../trial/use-trials.ts'
import { useEditorState, type EditorState } from '../editor-state.ts'
import { useTitles } from '../titles.ts'
import { useUnreadProblems } from './unread-fields.ts'

type EditorProblem = EditorState['problems'][number] &
  ShownProblem & {
    /** An empty field or input of the operator that is being edited. It is not shown as an error yet. */
    readonly isPending?: boolean
  }

/** The problems of the document, and the warnings of the results that are still current. */
export function useProblems(): readonly EditorProblem[] {
  const problems = useEditorState((state) => state.problems)
  // Selecting an operator without problems must not draw every node again.
  const edited = useEditorState(({ selected, problems: all }) =>
    selected.size === 1 ? all.find(({ operator_id: id = '' }) => selected.has(id))?.operator_id : undefined,
  )
  const unread = useUnreadProblems()
  const results = useTrialResults()
  const titles = useTitles()
  return useMemo(() => {
    const known = new Set(problems.map(({ operator_id: id, message }) => `${id} ${message}`))
    const warnings = [...results].flatMap(([id, { task, change }]) =>
      (change === null ? (task.warnings ?? []) : [])
        .filter(({ message }) => !known.has(`${id} ${message}`))
        .map((warning) => ({
          ...runWarning,
          ...warning,
          operator_id: id,
          text: warningText(warning, titles.operator),
        })),
    )
    return [
      ...[...unread, ...problems].map((problem) => {
        const { operator_id: id, parameter } = problem
        const prompt = id === undefined ? undefined : findPrompt(problem)
        const field = id === undefined || parameter === undefined ? undefined : titles.param(id, parameter)
        const isAtField = field !== undefined || prompt === 'source' || prompt === 'condition'
        const text = isAtField
          ? [field ?? [], describeAtField(problem)].flat().join(': ')
          : problemText(problem)
        return { ...problem, text, isPending: prompt !== undefined && id === edited }
      }),
      ...warnings,
    ]
  }, [unread, problems, results, titles, edited])
}

const runWarning = { severity: 'warning', path: '', line: null, column: null, suggestion: null } as const

/** How many problems each operator has. */
export function useProblemCounts(): ReadonlyMap<string, OperatorMark> {
  const problems = useProblems()
  return useMemo(() => markProblems(problems.filter(({ isPending }) => isPending !== true)), [problems])
}
