/** Keeps input that the document cannot hold yet, such as invalid JSON or a row without a name, while its form is closed. */
import { createContext, useContext, useMemo, useState, type ReactNode } from 'react'
import { EditorContext, type Editor } from '../canvas/editor-state.ts'

const draftsByEditor = new WeakMap<Editor, Map<string, unknown>>()

/** Null outside of a scope, where nothing is kept. */
const PathContext = createContext<string | null>(null)

interface DraftScopeProps {
  /** Unique among its siblings. */
  readonly name: string
  readonly isRoot?: boolean
  readonly children: ReactNode
}

export function DraftScope({ name, isRoot = false, children }: DraftScopeProps) {
  const outer = useContext(PathContext) ?? (isRoot ? '' : null)
  return <PathContext value={outer === null ? null : `${outer}\n${name}`}>{children}</PathContext>
}

/** As `useState`, but the state is still there when the form is opened again. */
export function useDraft<Draft>(name: string): readonly [Draft | null, (draft: Draft | null) => void] {
  const editor = useContext(EditorContext)
  const path = useContext(PathContext)
  const drafts = useMemo(() => {
    if (editor === null || path === null) return null
    const known = draftsByEditor.get(editor) ?? new Map<string, unknown>()
    draftsByEditor.set(editor, known)
    return known
  }, [editor, path])
  const key = `${path}\n${name}`
  const [draft, setDraft] = useState(() => (drafts?.get(key) ?? null) as Draft | null)
  const keep = (next: Draft | null): void => {
    setDraft(next)
    if (next === null) drafts?.delete(key)
    else drafts?.set(key, next)
  }
  return [draft, keep]
}
