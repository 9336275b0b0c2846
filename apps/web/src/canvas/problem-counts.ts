import { useMemo } from 'react'
import { markProblems, type OperatorMark, type ShownProblem } from '../graph/operator-marks.ts'
import { problemText, warningText } from '../text/server-text.ts'
import { useTrialResults } from '../trial/use-trials.ts'
import { useEditorState, type EditorState } from './editor-state.ts'
import { useTitles } from './titles.ts'
import { useUnreadProblems } from './unread-fields.ts'

/** The problems of the document, and the warnings of the results that are still current. */
export function useProblems(): readonly (EditorState['problems'][number] & ShownProblem)[] {
  const problems = useEditorState((state) => state.problems)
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
      ...[...unread, ...problems].map((problem) => ({ ...problem, text: problemText(problem) })),
      ...warnings,
    ]
  }, [unread, problems, results, titles])
}

const runWarning = { severity: 'warning', path: '', line: null, column: null, suggestion: null } as const

/** How many problems each operator has. */
export function useProblemCounts(): ReadonlyMap<string, OperatorMark> {
  const problems = useProblems()
  return useMemo(() => markProblems(problems), [problems])
}
