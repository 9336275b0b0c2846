import { useEffect, useMemo, useRef, useState } from 'react'
import { useAlgorithmName, useAlgorithms } from '../../api/algorithms.ts'
import { useSearchState } from '../../app/search.ts'
import { createEditor } from '../../canvas/create-editor.ts'
import { EditorContext, type Editor, type EditorHost, type Shown } from '../../canvas/editor-state.ts'
import { placeForViewing } from '../../canvas/layout/lay-out.ts'
import { deferredCalls } from '../../document/deferred-calls.ts'
import { isFullyKnown } from '../../document/known-data.ts'
import type { GraphView } from '../../graph/graph-view.ts'
import { Fault } from '../../ui/fault.tsx'
import { startDocumentWorker } from '../../workers/document-client.ts'
import { EditorFrame, type FrameActions } from './editor-frame.tsx'
import type { Opening } from './use-publishing.ts'

/** A shorter text is read in no time, and then forms and copies have its keys in the order of their author. */
const largeText = 100_000

/** Makes the editor of one document, and tells it what the page can do for it. */
export function OpenEditor(props: Opening) {
  const { opened, draft } = props
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  const [shown, setShown] = useSearchState<Shown>('view', 'canvas')
  const [linked] = useSearchState<string>('operator', '')
  const [editor, setEditor] = useState<Editor | null>(null)
  const [error, setError] = useState<unknown>(null)
  const view = useRef<GraphView | null>(null)
  const actions = useRef<FrameActions | null>(null)
  const latest = useRef({ algorithms, nameOf, setShown, linked })
  useEffect(() => {
    latest.current = { algorithms, nameOf, setShown, linked }
  })
  const host = useMemo((): EditorHost => {
    const act = (name: Exclude<keyof FrameActions, 'startTrial'>) => (): void => actions.current?.[name]()
    return {
      algorithms: () => latest.current.algorithms,
      nameOf: (entry) => (entry.kind === 'task' ? (entry.name ?? '') : latest.current.nameOf(entry.manifest)),
      view: () => view.current,
      show: (next) => latest.current.setShown(next),
      publish: act('publish'),
      startTrial: (scope) => actions.current?.startTrial(scope),
      cancelTrial: act('cancelTrial'),
      openForm: act('openForm'),
      download: act('download'),
      openFile: act('openFile'),
      showVersions: act('showVersions'),
    }
  }, [])
  useEffect(() => {
    let isOver = false
    let made: Editor | undefined
    const worker = startDocumentWorker()
    const known = draft === null && opened.text.length > largeText ? opened.data : undefined
    const calls =
      known !== undefined && isFullyKnown(opened.text, known) ? deferredCalls(worker, known) : worker
    const make = async (): Promise<void> => {
      try {
        made = await createEditor({ content: draft?.content ?? opened.text, calls, host })
        await placeForViewing(made)
        const { linked: id } = latest.current
        if (made.store.getState().document.operators.has(id)) made.select([id])
        if (!isOver) setEditor(made)
      } catch (cause) {
        if (!isOver) setError(cause)
      }
    }
    void make()
    return () => {
      isOver = true
      // The last change must reach the text, or the draft would be stored without it.
      void Promise.resolve(made?.session.settled()).then(() => worker.close())
    }
  }, [opened, draft, host])
  if (editor === null) return <Fault error={error} />
  return (
    <EditorContext value={editor}>
      <EditorFrame
        {...props}
        shown={shown}
        onActions={(given) => {
          actions.current = given
        }}
        onReady={(ready) => {
          view.current = ready
        }}
      />
    </EditorContext>
  )
}
