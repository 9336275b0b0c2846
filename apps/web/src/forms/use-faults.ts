import type { ProblemView } from '@celeriac/contracts/http'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { useEditor, useEditorState } from '../canvas/editor-state.ts'
import { withSuggestion } from '../canvas/problems/problem-places.ts'
import type { Operator } from '../document/document.ts'
import { flowPath } from '../document/flow-operators.ts'
import { problemText } from '../text/server-text.ts'
import { useAdviceFix } from './advice-fix.tsx'
import type { FieldFault } from './field-frame.tsx'
import { describeAtField, findPrompt } from './problem-words.ts'

export type FaultsByField = ReadonlyMap<string, readonly FieldFault[]>

/** Splits a problem's path: `a["b c"][0]` has the steps a, b c and 0. */
function stepsOf(path: string): readonly string[] {
  const steps = path.matchAll(/\[("(?:[^"\\]|\\.)*")\]|[^.[\]]+/g)
  return [...steps].map(([plain, quoted]) => (quoted === undefined ? plain : (JSON.parse(quoted) as string)))
}

/** The field of the operator's form that a problem belongs to, and the steps below it. */
function placeIn({ flow }: Operator, problem: ProblemView): readonly string[] {
  const steps = stepsOf(problem.path).slice('dag.operator_details.ID'.split('.').length)
  if (flow !== null) {
    const prefix = flowPath(flow)
    const isInside = prefix.every((step, at) => steps[at] === step)
    if (isInside && steps.length > prefix.length) return steps.slice(prefix.length)
    if (isInside && (flow === 'duration' || flow === 'run')) return [flow === 'run' ? 'dag' : 'for']
  }
  if (problem.parameter !== undefined) return [problem.parameter, ...steps.slice(2)]
  return problem.setting === undefined ? [''] : [problem.setting, ...steps.slice(1)]
}

/** The problems of an operator, or with null those of the DAG's own keys. Problems of no field are listed under ''. */
export function useFaults(operator: Operator | null): FaultsByField {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const findFix = useAdviceFix()
  const problems = useEditorState((state) => state.problems)
  return useMemo(() => {
    const faults = new Map<string, FieldFault[]>()
    const { text } = editor.store.getState()
    for (const problem of problems) {
      // An input that lacks its edge says so itself.
      if (problem.operator_id !== operator?.id || problem.code === 'input_unwired') continue
      const [field = '', ...below] = operator === null ? stepsOf(problem.path) : placeIn(operator, problem)
      const fixed = text === null ? null : withSuggestion(text, problem)
      const fault: FieldFault = {
        message:
          operator === null
            ? problemText({ ...problem, message: problem.message.replace(/^\w+: /, '') })
            : describeAtField(problem),
        isUnfilled: operator !== null && findPrompt(problem) !== undefined,
        below: below.length === 0 && problem.key !== undefined ? [problem.key] : below,
        position: problem.position,
        isWarning: problem.severity === 'warning',
        fix:
          fixed === null
            ? operator && findFix(operator.id, problem.message)
            : { label: t('problems.fix', { value: problem.suggestion }), act: () => editor.type(fixed) },
      }
      faults.set(field, [...(faults.get(field) ?? []), fault])
    }
    return faults
  }, [editor, problems, operator, findFix, t])
}
