import { useCallback, useEffect, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms } from '../../api/algorithms.ts'
import { columnsAt } from '../../forms/columns-at.ts'
import { problemText } from '../../text/server-text.ts'
import type { TextEditor } from '../../ui/text-editor.ts'
import { completeYaml } from './complete-yaml.ts'
import { useEditor, useEditorState } from '../editor-state.ts'
import { useDatasets } from '../panels/operator-panel.tsx'
import { offsetOf, withSuggestion, wordAt } from '../problems/problem-places.ts'
import { operatorAtOffset, placeInText } from './text-work.ts'
import styles from './yaml-panel.module.css'

/** The document as text. What is chosen here is chosen on the canvas, and the other way round. */
export function YamlPanel() {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const frame = useRef<HTMLDivElement>(null)
  const [opened, setOpened] = useState<TextEditor | null>(null)
  /** Chosen from here: the text stays where it is. */
  const own = useRef<string | null>(null)
  const text = useEditorState((state) => state.text)
  const typedText = useEditorState((state) => state.typedText)
  const problems = useEditorState((state) => state.problems)
  const readOnly = useEditorState((state) => state.readOnly)
  const selected = useEditorState((state) => state.selected)
  const goTo = useEditorState((state) => state.goTo)
  const sources = useSources()

  useEffect(() => {
    const parent = frame.current
    if (parent === null) return
    let made: TextEditor | null = null
    let isOver = false
    void import('./yaml-editor.ts').then(({ openYamlEditor }) => {
      if (isOver) return
      made = openYamlEditor({
        parent,
        label: t('text.label'),
        text: editor.store.getState().typedText,
        complete: (context) => completeYaml(context, sources()),
        onType: editor.type,
        // One history for canvas and text: its steps are in the order in which they were made.
        undoable: editor,
        onPlace: (offset) => {
          const now = editor.store.getState()
          const id = now.text === null ? null : operatorAtOffset(now.text, offset)
          if (id === null || !now.document.operators.has(id) || now.selected.has(id)) return
          own.current = id
          editor.select([id])
        },
      })
      setOpened(made)
    })
    return () => {
      isOver = true
      made?.end()
      setOpened(null)
    }
  }, [editor, t, sources])

  useEffect(() => opened?.setText(typedText), [opened, typedText])
  useEffect(() => opened?.setReadOnly(readOnly !== null), [opened, readOnly])
  useEffect(() => {
    if (text === null) return
    opened?.setMarks(
      problems.flatMap((problem) => {
        const { line, column, severity } = problem
        if (line === null) return []
        const fixed = withSuggestion(text, problem)
        const fix =
          fixed === null
            ? null
            : { label: t('problems.fix', { value: problem.suggestion }), act: () => editor.type(fixed) }
        return [
          {
            ...wordAt(text, offsetOf(text, line, column ?? 1)),
            severity,
            message: problemText(problem),
            fix,
          },
        ]
      }),
    )
  }, [opened, problems, text, editor, t])
  useEffect(() => {
    const [id] = selected
    const isOwn = own.current === id
    own.current = null
    if (selected.size !== 1 || id === undefined || isOwn) return
    const place = placeInText(editor.store.getState().typedText, id)
    if (place !== null) opened?.show(place.from)
  }, [opened, selected, editor])

  useEffect(() => {
    if (goTo === null || opened === null) return
    opened.show(goTo.offset, true)
    editor.set({ goTo: null })
  }, [opened, goTo, editor])

  return <div ref={frame} className={styles['text']} data-yaml />
}

/** For completions: as of the moment of asking. */
function useSources() {
  const editor = useEditor()
  const algorithms = useAlgorithms()
  const datasets = useDatasets()
  const nameOf = useAlgorithmName()
  const latest = useRef({ algorithms, datasets, nameOf })
  useEffect(() => {
    latest.current = { algorithms, datasets, nameOf }
  })
  return useCallback(() => {
    const { document } = editor.store.getState()
    const now = latest.current
    return {
      document,
      algorithms: now.algorithms,
      nameOf: (name: string) => {
        const manifest = now.algorithms.get(name)
        return manifest === undefined ? '' : now.nameOf(manifest)
      },
      columnsOf: (id: string) =>
        (columnsAt({ document, algorithms: now.algorithms, datasets: now.datasets }, id, 0) ?? []).map(
          ({ name }) => name,
        ),
    }
  }, [editor])
}
