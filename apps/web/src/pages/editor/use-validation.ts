import type { ProblemView, ValidationView } from '@celeriac/contracts/http'
import { useEffect } from 'react'
import { api } from '../../api/client.ts'
import type { Editor } from '../../canvas/editor-state.ts'

/** After the last change. */
const pauseMs = 400

export const validate = (text: string, signal?: AbortSignal): Promise<ValidationView> =>
  api.validateDag(text, { signal })

/**
 * Says what is wrong with the document: at once what the page finds by itself, soon after the last change what the server
 * finds, which knows the data sets too. One question at a time, and only the latest answer counts.
 *
 * On opening there is no typing to wait for: the server is asked at once, and the page checks only if no answer comes.
 */
export function useValidation(editor: Editor): void {
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    let isAsking = false
    let isChecked = false
    let isOver = false
    const show = (text: string, problems: readonly ProblemView[]): void => {
      // Nothing has been done yet: that is no error.
      const isEmpty = text.trim() === ''
      if (!isOver && editor.store.getState().typedText === text)
        editor.set({ problems: isEmpty ? [] : problems })
    }
    const check = (text: string): void => {
      isChecked = true
      void editor.check().then((problems) => show(text, problems))
    }
    const ask = async (): Promise<void> => {
      const { text } = editor.store.getState()
      if (isAsking || text === null || text.trim() === '') return
      isAsking = true
      try {
        show(text, (await validate(text)).problems)
      } catch {
        // Without the server what the page found by itself stays.
        if (!isChecked && !isOver) check(text)
      }
      isAsking = false
      if (!isOver && editor.store.getState().text !== text) later()
    }
    const later = (): void => {
      clearTimeout(timer)
      timer = setTimeout(() => void ask(), pauseMs)
    }
    void ask()
    const end = editor.store.subscribe((state, previous) => {
      if (state.text === previous.text || state.text === null) return
      check(state.text)
      later()
    })
    return () => {
      isOver = true
      clearTimeout(timer)
      end()
    }
  }, [editor])
}
