import { useCallback, useMemo, useRef, type DragEvent } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms, type Algorithms } from '../api/algorithms.ts'
import { connect, disconnect, moveOperators, viewOf } from '../document/commands/index.ts'
import { manifestOf, type DagDocument, type Edge, type Operator, type Point } from '../document/document.ts'
import { changeNote, readNotes } from '../document/notes.ts'
import { fitsWith, reachedFrom, type Fit, type PortEnd } from '../document/ports.ts'
import { DagGraph } from '../graph/dag-graph.tsx'
import type { GraphEditing } from '../graph/editing.ts'
import { graphOperator, type GraphOperator } from '../graph/graph-data.ts'
import type { GraphView } from '../graph/graph-view.ts'
import { boundsOf, holds } from '../graph/view-window.ts'
import { OperatorMarksContext, type OperatorMarks } from '../graph/operator-marks.ts'
import { OperatorStates, OperatorStatesContext } from '../graph/operator-states.ts'
import { idOfEdge } from '../graph/wire.tsx'
import { TemplateGallery } from '../templates/template-gallery.tsx'
import { useTrialResults } from '../trial/use-trials.ts'
import { addEntry } from './palette/add-entry.ts'
import { addNote } from './commands/add-note.ts'
import { useClipboard } from './commands/clipboard.ts'
import { useEditor, useEditorState, type Editor } from './editor-state.ts'
import styles from './canvas.module.css'
import { entryOf } from './palette/palette-entries.ts'
import { dragType } from './palette/palette.tsx'
import { makeRoomForEdge } from './layout/make-room.ts'
import { PlaceByClick } from './layout/place-by-click.tsx'
import { useProblemCounts } from './problems/problem-counts.ts'
import { useTitles } from './titles.ts'

/** The open document as a graph that can be changed. */
export function Canvas({ onReady }: { readonly onReady: (view: GraphView) => void }) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const document = useEditorState((state) => state.document)
  const selected = useEditorState((state) => state.selected)
  const edge = useEditorState((state) => state.edge)
  const isOff = useEditorState((state) => state.readOnly !== null || state.fault !== null)
  const isPlacing = useEditorState((state) => state.placing !== null)
  const operators = useDrawnOperators(document)
  const notes = useMemo(() => readNotes(document), [document])
  const view = useRef<GraphView | null>(null)
  const pointer = useRef<Point | undefined>(undefined)
  const editing = useEditing()
  const marks = useMarks(document, operators)
  const states = useTrialStates()
  useClipboard(
    editor,
    useCallback(() => pointer.current, []),
  )

  const drop = (event: DragEvent): void => {
    const entry = entryOf(event.dataTransfer.getData(dragType), editor.host.algorithms())
    if (entry === undefined || view.current === null) return
    event.preventDefault()
    const { clientX: x, clientY: y } = event
    // Between close rows, the names of the ports lie on top of the edge.
    const hit = window.document
      .elementsFromPoint(x, y)
      .map((each) => each.closest('.react-flow__edge')?.getAttribute('data-id'))
    const into = document.edges.find((each) => each.sourcePort !== null && hit.includes(idOfEdge(each)))
    addEntry(editor, entry, { at: view.current.toGraph({ x, y }), ...(into && { into }) })
  }
  return (
    <div
      className={styles['canvas']}
      data-canvas
      tabIndex={-1}
      onDragOver={(event) => {
        if (!isOff && event.dataTransfer.types.includes(dragType)) event.preventDefault()
      }}
      onDrop={drop}
      onPointerMove={({ clientX: x, clientY: y }) => {
        pointer.current = view.current?.toGraph({ x, y })
      }}
      onPointerLeave={() => {
        pointer.current = undefined
      }}
      onContextMenu={(event) => {
        event.preventDefault()
        const id = (event.target as Element).closest('.react-flow__node')?.getAttribute('data-id')
        if (id !== null && id !== undefined && !selected.has(id)) editor.select([id])
        editor.set({ popup: { kind: 'actions', screen: { x: event.clientX, y: event.clientY } } })
      }}
      onFocus={({ target }) => {
        // Tab moves from operator to operator, and what has the focus is what keys act upon.
        const id = target.matches('.react-flow__node:focus-visible') ? target.getAttribute('data-id') : null
        if (id !== null && !selected.has(id)) editor.select([id])
      }}
    >
      <OperatorMarksContext value={marks}>
        <OperatorStatesContext value={states}>
          <DagGraph
            label={t('canvas.label')}
            operators={operators}
            edges={document.edges}
            notes={notes}
            selected={selected}
            onSelect={editor.select}
            selectedEdge={edge}
            onSelectEdge={(chosen) => editor.set({ edge: chosen })}
            editing={isOff ? null : editing}
            start={(ready) => {
              startView(ready, document, operators)
              // In a large graph or a small window, the selected operator would be too small to read.
              const only = selected.size === 1 ? operators.find(({ id }) => selected.has(id)) : undefined
              if (only !== undefined) ready.reveal(only)
            }}
            onReady={(ready) => {
              view.current = ready
              onReady(ready)
            }}
          />
        </OperatorStatesContext>
      </OperatorMarksContext>
      {isPlacing && <PlaceByClick />}
      {operators.length === 0 && <TemplateGallery isOff={isOff} />}
    </div>
  )
}

/** How far from the middle a graph may lie to be left there, as a share of the view. */
const mostAside = 0.15

/** As the document was looked at last, unless that was a window of another size: then all is in view, in the middle. */
function startView(view: GraphView, document: DagDocument, operators: readonly GraphOperator[]): void {
  const kept = viewOf(document)
  const bounds = boundsOf(operators)
  if (kept === null || bounds === null) return view.fit(operators)
  view.place({ at: kept.translate, scale: kept.scale })
  const seen = view.seen()
  const aside = (from: 'left' | 'top', to: 'right' | 'bottom'): number =>
    Math.abs(bounds[from] + bounds[to] - seen[from] - seen[to]) / 2 / (seen[to] - seen[from])
  const isFine =
    holds(seen, bounds) && aside('left', 'right') < mostAside && aside('top', 'bottom') < mostAside
  if (!isFine) view.fit(operators)
}

const drawn = new WeakMap<
  Operator,
  { readonly of: string; readonly algorithms: Algorithms; readonly is: GraphOperator }
>()

/** Operators that did not change stay the same objects, so that one change in five thousand draws one. */
function useDrawnOperators({ operators }: DagDocument): readonly GraphOperator[] {
  const { i18n } = useTranslation()
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  const places = useEditorState((state) => state.places)
  return useMemo(
    () =>
      [...operators.values()].map((operator, index) => {
        const at = places.get(operator.id) ?? { x: 0, y: index * 95 }
        const of = `${i18n.language} ${at.x} ${at.y}`
        const known = drawn.get(operator)
        if (known?.of === of && known.algorithms === algorithms) return known.is
        const manifest = manifestOf(algorithms, operator)
        const is = graphOperator(operator, manifest, { at, nameOf, isChinese: i18n.language === 'zh' })
        drawn.set(operator, { of, algorithms, is })
        return is
      }),
    [operators, algorithms, nameOf, places, i18n.language],
  )
}

const ends = ({ source, sourcePort, target, targetPort }: Edge): readonly [PortEnd, PortEnd] => [
  { id: source, side: 'output', port: sourcePort },
  { id: target, side: 'input', port: targetPort },
]

/** What the graph has to do with one end is looked up once for an edge that is being drawn. */
function fitsAsked({ store, host }: Editor): (edge: Edge) => Fit {
  let asked: {
    readonly document: DagDocument
    readonly key: string
    readonly fitOf: (to: PortEnd) => Fit
  } | null = null
  return (edge) => {
    const { document } = store.getState()
    const [from, to] = ends(edge)
    const key = JSON.stringify(from)
    if (asked?.document !== document || asked.key !== key)
      asked = { document, key, fitOf: fitsWith(document, host.algorithms(), from) }
    return asked.fitOf(to)
  }
}

function useEditing(): GraphEditing {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  return useMemo(() => {
    const fitOf = fitsAsked(editor)
    return {
      labels: { remove: t('edge.remove'), insert: t('edge.insert'), implied: t('edge.implied') },
      onMove: (ids, by) =>
        editor.change((document) =>
          moveOperators(document, { ids, by, shownAt: editor.store.getState().places }),
        ),
      onConnect: (edge, replaced) =>
        editor.change((document) => {
          const freed = replaced === null ? document : disconnect(document, [replaced])
          const fit = fitOf(edge)
          return fit.fits ? makeRoomForEdge(connect(freed, fit), fit.edge) : document
        }),
      onDisconnect: (edge) => {
        editor.change((document) => disconnect(document, [edge]))
        editor.set({ edge: null })
      },
      onInsert: (into, screen) => editor.set({ popup: { kind: 'add', screen, at: null, into } }),
      whyNot: (edge) => {
        const fit = fitOf(edge)
        if (fit.fits) return null
        return 'values' in fit.misfit
          ? t('misfit.other_type', fit.misfit.values)
          : t(`misfit.${fit.misfit.code}`)
      },
      onDropOnNothing: (from, operator, at, screen) =>
        editor.set({
          popup: { kind: 'add', screen, at, ...(from === null ? { after: operator } : { from }) },
        }),
      onAddAt: (at, screen) => editor.set({ popup: { kind: 'add', screen, at } }),
      onAddAfter: (from, screen) => {
        editor.select([from.operator])
        editor.set({ popup: { kind: 'add', screen, at: null, from } })
      },
      onAddNote: () => addNote(editor),
      onPlaceNote: (note) => editor.set({ placing: { note } }),
      onNote: (id, change, burst) =>
        editor.change((document) => changeNote(document, id, change), burst && `${burst} ${id}`),
      onOpen: (id) => {
        editor.select([id])
        editor.host.openForm()
      },
    }
  }, [editor, t])
}

function useTrialStates(): OperatorStates {
  const results = useTrialResults()
  return useMemo(() => {
    const states = new OperatorStates()
    for (const [id, { task }] of results) states.set(id, task)
    return states
  }, [results])
}

function useMarks(document: DagDocument, operators: readonly GraphOperator[]): OperatorMarks {
  const { t } = useTranslation('editor')
  const { t: common } = useTranslation()
  const results = useTrialResults()
  const titles = useTitles()
  const problems = useProblemCounts()
  const selected = useEditorState((state) => state.selected)
  const isFocusOn = useEditorState((state) => state.isFocusOn)
  const clear = useMemo(() => {
    if (!isFocusOn || selected.size === 0) return null
    return new Set(
      [...selected].flatMap((id) => [
        id,
        ...reachedFrom(document, id, 'upstream'),
        ...reachedFrom(document, id, 'downstream'),
      ]),
    )
  }, [isFocusOn, selected, document])
  const byId = useMemo(() => new Map(operators.map((operator) => [operator.id, operator])), [operators])
  return useMemo(
    () => ({
      problems,
      results,
      clear,
      describe: (id: string) => {
        const { category = 'unknown', inputs = [], outputs = [] } = byId.get(id) ?? {}
        const count = problems.get(id)
        const result = results.get(id)
        return [
          titles.operator(id),
          t(`category.${category}`),
          t('canvas.inputs', { count: inputs.length }),
          t('canvas.outputs', { count: outputs.length }),
          count === undefined ? '' : t('list.found', { count: count.errors + count.warnings }),
          result === undefined ? '' : common(`state.${result.task.state}`),
          result?.change == null ? '' : t(`trial.changed.${result.change}`),
        ]
          .filter((part) => part !== '')
          .join(', ')
      },
    }),
    [problems, results, clear, byId, titles, t, common],
  )
}
