import type { ProblemView } from '@celeriac/contracts/http'
import { useEffect } from 'react'
import { api } from '../../api/client.ts'
import { useMay } from '../../api/session.ts'
import { documentBodyOf, type Editor } from '../../canvas/editor-state.ts'
import { createPreviewer } from '../../preview/previewer.ts'
import { nothingSaved } from './saved.ts'

/** After the last change. */
const pauseMs = 400

const isBlank = (text: string): boolean => ['', nothingSaved.text.trim()].includes(text.trim())

/**
 * Says what is wrong with the document: at once what the page finds by itself, soon after the last change what the server
 * finds, and then what a preview on a sample of rows finds. One question at a time, and only the latest answer counts.
 *
 * On opening there is no typing to wait for: the server is asked at once, and the page checks only if no answer comes.
 */
export function useValidation(editor: Editor): void {
  const mayPreview = useMay('editor')
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    let isAsking = false
    let isChecked = false
    let isOver = false
    let shown: { readonly text: string; readonly problems: readonly ProblemView[] } | null = null
    const previewer = createPreviewer(editor, () => shown && show(shown.text, shown.problems))
    const decline = (code: string): void => previewer.decline({ kind: 'unchecked', code, message: '' })
    const show = (text: string, problems: readonly ProblemView[]): void => {
      const { typedText, document } = editor.store.getState()
      if (isOver || typedText !== text) return
      shown = { text, problems }
      // Nothing has been done yet: that is no error.
      const isEmpty = isBlank(text)
      editor.set({ problems: isEmpty ? [] : [...problems, ...previewer.problemsOf({ text, document })] })
    }
    const check = (text: string): void => {
      isChecked = true
      void editor.check().then((problems) => show(text, problems))
    }
    const ask = async (): Promise<void> => {
      const { text } = editor.store.getState()
      if (isAsking || text === null) return
      if (isBlank(text)) return previewer.decline({ kind: 'empty' })
      isAsking = true
      // Without the server what the page found by itself stays.
      const answer = await api.validateDag(documentBodyOf(editor, text)).catch(() => null)
      isAsking = false
      const { text: present, document } = editor.store.getState()
      if (isOver) return
      if (answer !== null) show(text, answer.problems)
      else if (!isChecked) check(text)
      if (present !== text) later()
      else if (answer?.valid === false) decline('invalid')
      else if (mayPreview) previewer.offer({ text, document })
      else decline('role')
    }
    const later = (): void => {
      clearTimeout(timer)
      timer = setTimeout(() => void ask(), pauseMs)
    }
    void ask()
    const end = editor.store.subscribe(({ text, document }, previous) => {
      if (text === previous.text || text === null) return
      previewer.noteChange({ text, document })
      check(text)
      later()
    })
    return () => {
      isOver = true
      clearTimeout(timer)
      previewer.stop()
      end()
    }
  }, [editor, mayPreview])
}
