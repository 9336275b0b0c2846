import { useCallback, useEffect, useRef, useState } from 'react'
import type { Editor } from '../../canvas/editor-state.ts'
import { dropDraft, keepDraft } from '../../canvas/drafts.ts'
import type { Saved } from './saved.ts'

export type DraftState = 'saved' | 'draft' | 'unkept'
const pauseMs = 300

/** Keeps what is not saved in this browser, soon after each change and when the page is hidden. */
export function useDraft(
  editor: Editor,
  key: string,
  saved: Pick<Saved, 'text' | 'version'>,
): { readonly state: DraftState; readonly keep: () => Promise<void> } {
  const [state, setState] = useState<DraftState>('saved')
  const { text: base, version } = saved
  const turns = useRef(0)
  const keep = useCallback(async (): Promise<void> => {
    const { typedText, readOnly } = editor.store.getState()
    if (readOnly !== null) return
    // A save may overtake this call while it waits. The draft must not come back after that.
    const turn = (turns.current += 1)
    if (typedText === base) {
      setState('saved')
      await dropDraft(key)
      return
    }
    const content = await editor.session.draft()
    if (turn !== turns.current) return
    const isKept = await keepDraft(key, { content, baseVersion: version, at: new Date().toISOString() })
    if (turn === turns.current) setState(isKept ? 'draft' : 'unkept')
  }, [editor, key, base, version])
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    const now = (): void => void keep()
    const hide = (): void => {
      if (document.visibilityState === 'hidden') now()
    }
    const end = editor.store.subscribe(({ typedText: text }, previous) => {
      if (text === previous.typedText) return
      setState((known) => (text === base ? 'saved' : known === 'saved' ? 'draft' : known))
      clearTimeout(timer)
      timer = setTimeout(now, pauseMs)
    })
    now()
    document.addEventListener('visibilitychange', hide)
    window.addEventListener('pagehide', now)
    return () => {
      clearTimeout(timer)
      end()
      document.removeEventListener('visibilitychange', hide)
      window.removeEventListener('pagehide', now)
    }
  }, [editor, keep, base])
  const latest = useRef(keep)
  useEffect(() => {
    latest.current = keep
  }, [keep])
  // Whoever leaves the page within the pause loses nothing.
  useEffect(() => () => void latest.current(), [])
  return { state, keep }
}
