import { useCallback, useEffect, useRef, useState } from 'react'
import { readDraft, type KeptDraft } from '../../canvas/drafts.ts'
import type { Editor } from '../../canvas/editor-state.ts'
import { DraftWriter, type DraftState } from './draft-writer.ts'
import type { Publishing } from './use-publishing.ts'

const pauseMs = 300

export interface OpenDraft {
  readonly state: DraftState
  readonly keep: () => Promise<void>
  /** Stores the open document as another draft. False if the browser cannot. */
  readonly keepCopy: () => Promise<boolean>
  /** Opens what another tab has stored. */
  readonly reload: () => Promise<void>
}

/** Keeps what is not saved in this browser, soon after each change and when the page is hidden. */
export function useDraft(editor: Editor, publishing: Publishing, opened: KeptDraft | null): OpenDraft {
  const { draftKey, saved, base, setBase } = publishing
  const [state, setState] = useState<DraftState>('saved')
  const [writer] = useState(() => new DraftWriter(editor, draftKey, opened))
  const latest = useRef(publishing)
  useEffect(() => {
    latest.current = publishing
  })
  const changes = useRef({ made: 0, stored: 0 })
  const keep = useCallback(async (): Promise<void> => {
    const { made } = changes.current
    const next = await writer.keep(latest.current)
    if (next === null) return
    if (next !== 'unkept') changes.current.stored = made
    setState(next)
  }, [writer])
  const reload = useCallback(async (): Promise<void> => {
    const draft = await readDraft(draftKey)
    if (draft === null) return
    await editor.session.restore(draft.content)
    writer.noteStored(draftKey, draft)
    setBase({ version: draft.baseVersion, text: draft.baseText })
  }, [editor, writer, draftKey, setBase])
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    const now = (): void => void keep()
    const hide = (): void => {
      if (document.visibilityState === 'hidden') now()
    }
    // Storing is asynchronous, and a page that unloads does not wait for it.
    const confirmLeaving = (event: BeforeUnloadEvent): void => {
      if (changes.current.stored === changes.current.made) return
      event.preventDefault()
      now()
    }
    const end = editor.store.subscribe(({ typedText: text, document: edited }, previous) => {
      // A change on the canvas reaches the text later.
      if (text === previous.typedText && edited === previous.document) return
      changes.current.made += 1
      setState((known) => (text === saved.text ? 'saved' : known === 'saved' ? 'draft' : known))
      clearTimeout(timer)
      timer = setTimeout(now, pauseMs)
    })
    now()
    document.addEventListener('visibilitychange', hide)
    window.addEventListener('pagehide', now)
    window.addEventListener('beforeunload', confirmLeaving)
    return () => {
      clearTimeout(timer)
      end()
      document.removeEventListener('visibilitychange', hide)
      window.removeEventListener('pagehide', now)
      window.removeEventListener('beforeunload', confirmLeaving)
    }
  }, [editor, keep, saved, base])
  // Opening another page of the console within the pause loses nothing.
  useEffect(() => () => void keep(), [keep])
  return { state, keep, reload, keepCopy: () => writer.keepCopy(publishing) }
}
