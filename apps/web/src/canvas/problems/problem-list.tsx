import type { ProblemView } from '@celeriac/contracts/http'
import { CircleAlert, TriangleAlert } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { RowWiseFix } from '../../trial/row-wise-fix.tsx'
import { useEditor, useEditorState } from '../editor-state.ts'
import { show } from '../commands/navigate.ts'
import { useProblems } from './problem-counts.ts'
import { withSuggestion } from './problem-places.ts'
import styles from './problem-list.module.css'
import { useTitles } from '../titles.ts'
import { unreadCode } from './unread-fields.ts'

export interface ProblemListProps {
  /** Leads to a place of the text, for problems that no operator has. */
  readonly onShowText: (problem: ProblemView) => void
}

/** More lines than these nobody reads. */
const shownProblems = 200

/** All problems, errors first; each line leads to its place. */
export function ProblemList({ onShowText }: ProblemListProps) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const titles = useTitles()
  const problems = useProblems()
  const text = useEditorState((state) => state.text)
  const readOnly = useEditorState((state) => state.readOnly)
  const sorted = problems.toSorted(
    (a, b) => Number(a.severity === 'warning') - Number(b.severity === 'warning'),
  )
  return (
    <ul className={styles['list']} aria-label={t('problems.title')}>
      {sorted.slice(0, shownProblems).map((problem, index) => {
        const { operator_id: operator = null } = problem
        const fixed = readOnly === null && text !== null ? withSuggestion(text, problem) : null
        const Icon = problem.severity === 'error' ? CircleAlert : TriangleAlert
        return (
          <li key={index} data-severity={problem.severity}>
            <button
              type="button"
              className={styles['problem']}
              onClick={() => {
                if (operator === null && problem.code !== unreadCode) onShowText(problem)
                else {
                  if (operator === null) editor.select([])
                  else show(editor, operator)
                  editor.host.openForm()
                }
              }}
            >
              <Icon size={15} aria-label={t(`problems.${problem.severity}`)} />
              <strong>{operator === null ? '' : titles.operator(operator)}</strong>
              <span>{problem.text}</span>
              <small>{problem.line !== null && t('problems.line', { line: problem.line })}</small>
            </button>
            {fixed !== null && (
              <button type="button" className={styles['fix']} onClick={() => editor.type(fixed)}>
                {t('problems.fix', { value: problem.suggestion })}
              </button>
            )}
            <RowWiseFix message={problem.message} />
          </li>
        )
      })}
    </ul>
  )
}
