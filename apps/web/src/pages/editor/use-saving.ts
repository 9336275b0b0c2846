import { useNavigate } from '@tanstack/react-router'
import { useRef, useState, type ReactNode } from 'react'
import { refresh } from '../../api/queries.ts'
import type { Editor } from '../../canvas/editor-state.ts'
import { show } from '../../canvas/navigate.ts'
import { draftKey, dropDraft, type KeptDraft } from '../../canvas/drafts.ts'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { problemText } from '../../text/server-text.ts'
import { isConflict, register, type Saved } from './saved.ts'
import { validate } from './use-validation.ts'

export interface Saving {
  readonly saved: Saved
  readonly isBusy: boolean
  readonly error: unknown
  /** The first error that keeps it from running. */
  readonly obstacle: string | null
  /** Somebody saved a newer version meanwhile. */
  readonly hasConflict: boolean
  readonly isNaming: boolean
  readonly valuesDialog: ReactNode
  readonly save: (name?: string) => Promise<Saved | null>
  readonly saveOver: () => Promise<Saved | null>
  readonly run: () => Promise<void>
  readonly discard: () => void
  readonly forget: () => void
}

interface SavingOptions {
  readonly editor: Editor
  readonly opened: Saved
  readonly draft: KeptDraft | null
  readonly user: string
  readonly onFirstSave?: (id: string) => void
}

interface State {
  readonly isBusy: boolean
  readonly error: unknown
  readonly obstacle: string | null
  readonly hasConflict: boolean
  readonly isNaming: boolean
}
const calm: State = { isBusy: false, error: null, obstacle: null, hasConflict: false, isNaming: false }

/** Saving registers a version; running saves first. */
export function useSaving({ editor, opened, draft, user, onFirstSave }: SavingOptions): Saving {
  const navigate = useNavigate()
  const [saved, setSaved] = useState<Saved>(
    draft === null ? opened : { ...opened, version: draft.baseVersion },
  )
  const [state, setState] = useState<State>(calm)
  const wantsRun = useRef(false)
  const starter = useStartRun()

  const send = async (name: string | undefined, isForced: boolean): Promise<Saved | null> => {
    const { document } = editor.store.getState()
    const text = await writtenText(editor)
    const target = name ?? document.name ?? saved.name
    if (target === null) {
      setState({ ...calm, isNaming: true })
      return null
    }
    starter.forgetError()
    setState({ ...calm, isBusy: true })
    try {
      const base = isForced ? null : target === saved.name ? saved.version : 0
      const answer = await register(text, { name: target, base })
      const next: Saved = { id: answer.id, name: answer.name, version: answer.version, text }
      if (saved.id === null) {
        await dropDraft(draftKey(user, 'new'))
        onFirstSave?.(answer.id)
      }
      setSaved(next)
      setState(calm)
      void refresh('dags')
      return next
    } catch (error) {
      setState(isConflict(error) ? { ...calm, hasConflict: true } : { ...calm, error })
      return null
    }
  }
  const moveTo = async (next: Saved | null): Promise<Saved | null> => {
    if (next?.id != null && next.id !== saved.id)
      await navigate({ to: '/dags/$dag', params: { dag: next.id }, replace: true })
    return next
  }
  const start = (next: Saved | null): void => {
    if (next?.id == null) return
    wantsRun.current = false
    setState(calm)
    starter.start({ dag: next.id, version: next.version, onCancel: () => void moveTo(next) })
  }
  const after = async (next: Saved | null): Promise<Saved | null> => {
    if (!wantsRun.current) return moveTo(next)
    start(next)
    return next
  }
  return {
    saved,
    ...state,
    isBusy: state.isBusy || starter.isPending,
    error: state.error ?? starter.error,
    valuesDialog: starter.dialog,
    save: async (name) => after(await send(name, false)),
    saveOver: async () => after(await send(undefined, true)),
    async run() {
      const text = await writtenText(editor)
      const found = await validate(text).catch(() => null)
      const error = found?.problems.find(({ severity }) => severity === 'error')
      if (found !== null) editor.set({ problems: found.problems })
      if (error !== undefined) {
        setState({ ...calm, obstacle: problemText(error) })
        if (error.operator_id !== undefined) {
          show(editor, error.operator_id)
          editor.host.openForm()
        }
        return
      }
      wantsRun.current = true
      if (text === saved.text && saved.id !== null) start(saved)
      else await after(await send(undefined, false))
    },
    discard() {
      editor.type(opened.text)
      setSaved(opened)
    },
    forget() {
      starter.forgetError()
      wantsRun.current = false
      setState(calm)
    },
  }
}

/** The text follows a change from the worker: what is saved is the latest. */
const writtenText = async ({ session }: Editor): Promise<string> => (await session.settled()).text
