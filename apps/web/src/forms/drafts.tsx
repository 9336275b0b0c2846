/** Keeps input that the document cannot hold yet, such as invalid JSON or a row without a name, while its form is closed. */
import {
  createContext,
  useCallback,
  useContext,
  useEffect,
  useLayoutEffect,
  useRef,
  useState,
  type ReactNode,
} from 'react'
import { EditorContext, type Editor, type UnreadField } from '../canvas/editor-state.ts'
import type { DagDocument } from '../document/document.ts'

const draftsByEditor = new WeakMap<Editor, Map<string, unknown>>()

function loadDrafts(editor: Editor): Map<string, unknown> {
  const known = draftsByEditor.get(editor)
  if (known !== undefined) return known
  const drafts = new Map<string, unknown>()
  draftsByEditor.set(editor, drafts)
  editor.store.subscribe((state, { document: before }) => {
    if (state.document !== before) followRenaming(editor, drafts, before)
  })
  return drafts
}

/** Moves unreadable input to an operator's new id, whether the form, the YAML or an undo changed it. */
function followRenaming(
  editor: Editor,
  drafts: Map<string, unknown>,
  { operators: before }: DagDocument,
): void {
  const {
    document: { operators },
    unreadFields,
  } = editor.store.getState()
  const from = unreadFields.find(({ operator: id = '' }) => before.has(id) && !operators.has(id))?.operator
  if (from === undefined || operators.size !== before.size) return
  const [to, another] = [...operators.values()].filter(({ id }) => !before.has(id))
  if (to === undefined || another !== undefined || to.algoName !== before.get(from)?.algoName) return
  // A form's name is its kind and the id, and a draft's key starts with that name.
  const move = (key: string): string =>
    key.replace(/^(\w+) (.*)/, (name, kind: string, id) => (id === from ? `${kind} ${to.id}` : name))
  const moved = [...drafts].map(([key, draft]) => [move(key), draft] as const)
  drafts.clear()
  for (const [key, draft] of moved) drafts.set(key, draft)
  changeUnread(editor, (fields) =>
    fields.map((field) =>
      field.operator === from ? { ...field, form: move(field.form), operator: to.id } : field,
    ),
  )
}

/** Null outside of a scope, where nothing is kept. */
const PathContext = createContext<string | null>(null)

/** The label of the enclosing field. It changes with the language, so it is no part of the path. */
export const LabelContext = createContext('')

/** Reports an unreadable field, and returns the function that withdraws the report. */
const ReportContext = createContext<((message: string) => () => void) | null>(null)

interface DraftScopeProps {
  /** Unique among its siblings. */
  readonly name: string
  readonly children: ReactNode
}

export function DraftScope({ name, children }: DraftScopeProps) {
  const outer = useContext(PathContext)
  return <PathContext value={outer === null ? null : `${outer}\n${name}`}>{children}</PathContext>
}

function changeUnread(
  editor: Editor | null,
  change: (fields: readonly UnreadField[]) => UnreadField[],
): void {
  if (editor !== null) editor.set({ unreadFields: change(editor.store.getState().unreadFields) })
}

/**
 * The outermost scope. Its unreadable fields stay errors while it is closed. When it opens, the fields report again,
 * because an undo may have replaced their text. Layout effects run before the fields' effects in both cases.
 */
export function DraftForm({ name, operator, children }: DraftScopeProps & { readonly operator?: string }) {
  const editor = useContext(EditorContext)
  const isOpen = useRef(false)
  useLayoutEffect(() => {
    isOpen.current = true
    changeUnread(editor, (fields) => fields.filter(({ form }) => form !== name))
    return () => {
      isOpen.current = false
    }
  }, [editor, name])
  const report = useCallback(
    (message: string) => {
      const field = { form: name, operator, message }
      changeUnread(editor, (fields) => [...fields, field])
      return () => {
        if (isOpen.current) changeUnread(editor, (fields) => fields.filter((each) => each !== field))
      }
    },
    [editor, name, operator],
  )
  return (
    <ReportContext value={report}>
      <PathContext value={name}>{children}</PathContext>
    </ReportContext>
  )
}

/** Blocks Run and Publish while there is a message. The label defaults to that of the enclosing field. */
export function useUnreadReport(message: string | undefined, label: string | undefined): void {
  const report = useContext(ReportContext)
  const outer = useContext(LabelContext)
  const name = label ?? outer
  useEffect(
    () => (message === undefined ? undefined : report?.(`${name}: ${message}`)),
    [report, name, message],
  )
}

/** As `useState`, but the state is still there when the form is opened again. */
export function useDraft<Draft>(name: string): readonly [Draft | null, (draft: Draft | null) => void] {
  const editor = useContext(EditorContext)
  const path = useContext(PathContext)
  const drafts = editor === null || path === null ? null : loadDrafts(editor)
  const key = `${path}\n${name}`
  const [draft, setDraft] = useState(() => (drafts?.get(key) ?? null) as Draft | null)
  const keep = (next: Draft | null): void => {
    setDraft(next)
    if (next === null) drafts?.delete(key)
    else drafts?.set(key, next)
  }
  return [draft, keep]
}
