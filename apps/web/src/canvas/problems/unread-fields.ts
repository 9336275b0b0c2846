import type { ProblemView } from '@celeriac/contracts/http'
import { useMemo } from 'react'
import { useShallow } from 'zustand/react/shallow'
import { useEditorState, type EditorState, type UnreadField } from '../editor-state.ts'

export const unreadCode = 'unread_field'

/** Ignores the fields of deleted operators. They count again after an undo. */
const selectUnread = ({ unreadFields, document }: EditorState): UnreadField[] =>
  unreadFields.filter(({ operator }) => operator === undefined || document.operators.has(operator))

const toProblem = ({ operator, message }: UnreadField): ProblemView => ({
  code: unreadCode,
  severity: 'error',
  message,
  path: '',
  line: null,
  column: null,
  suggestion: null,
  ...(operator !== undefined && { operator_id: operator }),
})

/** Errors that validation cannot find, because the text of these fields never reached the document. */
export const listUnreadProblems = (state: EditorState): ProblemView[] => selectUnread(state).map(toProblem)

export function useUnreadProblems(): readonly ProblemView[] {
  const fields = useEditorState(useShallow(selectUnread))
  return useMemo(() => fields.map(toProblem), [fields])
}
