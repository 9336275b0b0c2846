import { useEffect, useEffectEvent, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { offsetOf } from '../canvas/problem-places.ts'
import { Fault } from '../ui/fault.tsx'
import type { TextEditor, TextEditorOptions } from '../ui/text-editor.ts'
import { inlineName, type FailedLine } from './step-files.ts'
import styles from './steps.module.css'

export interface CodeEditorProps {
  readonly path: string
  readonly text: string
  /** Without it the text is read-only. */
  readonly onChange?: ((text: string) => void) | undefined
  readonly failed?: FailedLine | null | undefined
  readonly undoable?: TextEditorOptions['undoable']
}

/** One file of a Python step. A line that failed is marked and scrolled to. */
export function CodeEditor({ path, text: given, onChange, failed, undoable }: CodeEditorProps) {
  const { t } = useTranslation('editor')
  const frame = useRef<HTMLDivElement>(null)
  const [opened, setOpened] = useState<TextEditor | null>(null)
  const [error, setError] = useState<unknown>(null)
  // The editor knows only \n. A file with Windows line ends gets them back.
  const text = given.replaceAll(/\r\n?/g, '\n')
  const onType = useEffectEvent((typed: string) =>
    onChange?.(given.includes('\r\n') ? typed.replaceAll('\n', '\r\n') : typed),
  )
  const latestText = useEffectEvent(() => text)
  const isReadOnly = onChange === undefined
  const isReadOnlyNow = useEffectEvent(() => isReadOnly)
  const label = path === inlineName ? t('step.code') : path

  useEffect(() => {
    const parent = frame.current
    if (parent === null) return
    let made: TextEditor | null = null
    let isOver = false
    import('./python-editor.ts').then(({ openFileEditor }) => {
      if (isOver) return
      const options = { parent, label, text: latestText(), isReadOnly: isReadOnlyNow(), onType, undoable }
      made = openFileEditor(options, path === inlineName || path.endsWith('.py'))
      setOpened(made)
    }, setError)
    return () => {
      isOver = true
      made?.end()
      setOpened(null)
    }
  }, [path, label, undoable])

  const { line, message } = failed?.path === path ? failed : {}
  useEffect(() => opened?.setText(text), [opened, text])
  useEffect(() => opened?.setReadOnly(isReadOnly), [opened, isReadOnly])
  useEffect(() => {
    if (line === undefined || message === undefined) return opened?.setMarks([])
    const from = offsetOf(latestText(), line, 1)
    const [whole = '', indent = ''] = /^([ \t]*).*/.exec(latestText().slice(from)) ?? []
    opened?.setMarks([{ from: from + indent.length, to: from + whole.length, severity: 'error', message }])
    opened?.show(from)
  }, [opened, line, message])

  return (
    <>
      <Fault error={error} />
      <div ref={frame} className={styles['code']} />
    </>
  )
}
