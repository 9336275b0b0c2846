import {
  Background,
  Panel,
  ReactFlow,
  ReactFlowProvider,
  SelectionMode,
  useStore,
  type NodeChange,
} from '@xyflow/react'
import { Maximize, Minus, Plus, StickyNote as NoteIcon } from 'lucide-react'
import '@xyflow/react/dist/style.css'
import { useContext, useEffect, useMemo, useState, type CSSProperties, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { usePreferences } from '../app/preferences.ts'
import type { Edge, Point } from '../document/document.ts'
import type { CanvasNote } from '../document/notes.ts'
import { IconButton } from '../ui/button.tsx'
import { arrangePorts } from './arrange-ports.ts'
import styles from './dag-graph.module.css'
import { explainEdges } from './edge-meanings.ts'
import { EdgeRouter } from './edge-router.ts'
import { EditingContext, type GraphEditing } from './editing.ts'
import { chooseTextSize, nodeSize, textSizes, toCanvas, toDocument } from './geometry.ts'
import { operatorSize, type GraphData, type GraphOperator } from './graph-data.ts'
import { scales, useGraphView, type GraphView } from './graph-view.ts'
import { OperatorMarksContext } from './operator-marks.ts'
import { handlesOf, OperatorNode, type OperatorFlowNode } from './operator-node.tsx'
import { Overview } from './overview.tsx'
import { WhyNotContext, type WhyNot } from './port.tsx'
import { StickyNote } from './sticky-note.tsx'
import { useConnecting } from './use-connecting.ts'
import { useFirstView } from './use-first-view.ts'
import { useGraphWindow } from './use-graph-window.ts'
import { partIn } from './view-window.ts'
import { ConditionGate, EdgeRouterContext, idOfEdge, Wire, wireOf, type WireFlowEdge } from './wire.tsx'

const nodeTypes = { operator: OperatorNode }
const edgeTypes = { wire: Wire }
/** Fewer than these are all in the page, so that keys and readers of the screen reach them. */
const smallGraph = 60

export interface DagGraphProps extends GraphData {
  /** Read aloud. */
  readonly label: string
  readonly notes: readonly CanvasNote[]
  readonly selected?: ReadonlySet<string>
  readonly onSelect?: (ids: ReadonlySet<string>) => void
  readonly selectedEdge?: Edge | null
  readonly onSelectEdge?: (edge: Edge | null) => void
  /** What an editor adds: moving, connecting, deleting. */
  readonly editing?: GraphEditing | null
  /** Told once the graph can be moved. */
  readonly onReady?: (view: GraphView) => void
  /** Where to look at first, and after a change of size while nobody has moved the view. Default: all in view. */
  readonly start?: (view: GraphView) => void
}

/** The operators of a DAG and what flows between them. Only what is in view exists in the page. */
export const DagGraph = (props: DagGraphProps) => (
  <ReactFlowProvider>
    <EditingContext value={props.editing ?? null}>
      <Graph {...props} />
    </EditingContext>
  </ReactFlowProvider>
)

const none: ReadonlySet<string> = new Set()
const nothing = { operators: [], edges: [] }

function Graph(props: DagGraphProps) {
  const { label, selected = none, onSelect, selectedEdge = null, onSelectEdge } = props
  const { editing = null, notes, onReady, start } = props
  // In a large graph, operators must stay the same objects, so that a change draws only one.
  const operators = useMemo(
    () =>
      props.operators.length > smallGraph
        ? props.operators
        : arrangePorts({ operators: props.operators, edges: props.edges }),
    [props.operators, props.edges],
  )
  const { theme } = usePreferences()
  const { clear, describe } = useContext(OperatorMarksContext)
  const view = useGraphView(notes)
  const [drag, setDrag] = useState<{ readonly ids: ReadonlySet<string>; readonly by: Point } | null>(null)
  const byId = useMemo(() => new Map(operators.map((operator) => [operator.id, operator])), [operators])
  const { edges, meanings } = useMemo(
    () => explainEdges({ operators, edges: props.edges }, byId),
    [operators, props.edges, byId],
  )
  const router = useMemo(() => new EdgeRouter(operators), [operators])
  const sources = useMemo(() => new Set(edges.map(({ source }) => source)), [edges])
  const hasSize = useStore(({ width }) => width > 0)
  useEffect(() => {
    if (hasSize) onReady?.(view)
    // Once.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [hasSize])
  useFirstView({ view, operators, selected, start, hasSize })
  // This comes after the first view, so that nothing is drawn for a place that nobody gets to see.
  const window = useGraphWindow(hasSize)

  const part = useMemo(() => {
    if (window === null || window.isFar) return nothing
    return operators.length <= smallGraph
      ? { operators, edges }
      : partIn({ operators, edges }, byId, window.area)
  }, [operators, edges, byId, window])
  const nodes = useMemo(
    () =>
      part.operators.map((operator) => {
        const node = nodeOf(
          dataOf(operator, !sources.has(operator.id)),
          selected.has(operator.id),
          describe?.(operator.id),
        )
        if (drag?.ids.has(operator.id) !== true) return node
        return { ...node, position: toCanvas({ x: operator.at.x + drag.by.x, y: operator.at.y + drag.by.y }) }
      }),
    [part, selected, drag, describe, sources],
  )
  const chosenEdge = selectedEdge === null ? null : idOfEdge(selectedEdge)
  const dragged = drag?.ids ?? none
  const wires = useMemo(
    () =>
      part.edges
        .filter(({ source, target }) => byId.has(source) && byId.has(target))
        .map((edge) =>
          wireOf(edge, meanings.get(edge) ?? {}, {
            isSelected: idOfEdge(edge) === chosenEdge,
            isFaded: clear !== null && !(clear.has(edge.source) && clear.has(edge.target)),
            type: byId.get(edge.source)?.outputs[edge.sourcePort ?? -1]?.types[0],
            isDragged: dragged.has(edge.source) || dragged.has(edge.target),
          }),
        ),
    [part, byId, meanings, chosenEdge, clear, dragged],
  )
  const whyNot = useMemo<WhyNot | null>(
    () =>
      editing === null
        ? null
        : (from, to) => {
            if (from.side === to.side) return ''
            const [out, into] = from.side === 'out' ? [from, to] : [to, from]
            return editing.whyNot({
              source: out.operator,
              sourcePort: out.index,
              target: into.operator,
              targetPort: into.index,
            })
          },
    [editing],
  )
  const connecting = useConnecting(editing, view)

  /** Selection and drags are ours: they concern operators too that are not drawn now. */
  const change = (changes: readonly NodeChange<OperatorFlowNode>[]): void => {
    const next = new Set(selected)
    for (const each of changes) {
      if (each.type === 'select') {
        if (each.selected) next.add(each.id)
        else next.delete(each.id)
      }
      if (each.type === 'position' && each.position !== undefined && each.dragging === true) {
        const from = byId.get(each.id)?.at
        if (from === undefined) continue
        const to = toDocument(each.position)
        const by = { x: Math.round(to.x - from.x), y: Math.round(to.y - from.y) }
        setDrag({ ids: next.has(each.id) ? next : new Set([each.id]), by })
      }
    }
    if (next.size !== selected.size || [...next].some((id) => !selected.has(id))) onSelect?.(next)
  }
  const drop = (): void => {
    if (drag !== null && (drag.by.x !== 0 || drag.by.y !== 0)) editing?.onMove(drag.ids, drag.by)
    setDrag(null)
  }
  const pressNothing = (place: Point): void => {
    onSelectEdge?.(null)
    const hit = window?.isFar === true ? operatorAt(operators, place) : undefined
    if (hit !== undefined) onSelect?.(new Set([hit.id]))
    else if (selected.size > 0) onSelect?.(none)
  }

  return (
    <WhyNotContext value={whyNot}>
      <ZoomFrame isEditable={editing !== null}>
        {window?.isFar === true && (
          <Overview operators={operators} byId={byId} edges={edges} selected={selected} />
        )}
        <EdgeRouterContext value={router}>
          <ReactFlow<OperatorFlowNode, WireFlowEdge>
            aria-label={label}
            nodes={nodes}
            edges={wires}
            nodeTypes={nodeTypes}
            edgeTypes={edgeTypes}
            colorMode={theme}
            onlyRenderVisibleElements={operators.length > smallGraph}
            minZoom={scales.least}
            maxZoom={scales.most}
            nodesDraggable={editing !== null}
            nodesConnectable={editing !== null}
            edgesReconnectable={editing !== null}
            edgesFocusable={false}
            disableKeyboardA11y
            deleteKeyCode={null}
            multiSelectionKeyCode={['Control', 'Meta']}
            selectionMode={SelectionMode.Partial}
            zoomOnDoubleClick={editing === null}
            connectionRadius={28}
            nodeDragThreshold={3}
            onNodesChange={change}
            onNodeDragStop={drop}
            onSelectionDragStop={drop}
            onNodeClick={({ ctrlKey, metaKey, shiftKey }, { id }) => {
              onSelectEdge?.(null)
              if (!ctrlKey && !metaKey && !shiftKey) onSelect?.(new Set([id]))
            }}
            onNodeDoubleClick={(_event, { id }) => editing?.onOpen(id)}
            onEdgeClick={(_event, { data }) => {
              onSelect?.(none)
              onSelectEdge?.(data?.edge ?? null)
            }}
            onPaneClick={({ clientX, clientY }) => pressNothing(view.toGraph({ x: clientX, y: clientY }))}
            onDoubleClick={({ target, clientX: x, clientY: y }) => {
              if ((target as Element).classList.contains('react-flow__pane'))
                editing?.onAddAt(view.toGraph({ x, y }), { x, y })
            }}
            {...connecting}
          >
            {/* The dots are drawn anew in each step of a pan, and a large graph needs that time. */}
            {window?.isFar === false && operators.length <= smallGraph && <Background gap={20} size={1.6} />}
            {nodes.map(({ id, position, data: { operator } }) =>
              operator.condition === undefined ? null : (
                <ConditionGate key={id} condition={operator.condition} at={position} />
              ),
            )}
            {window?.isFar === false && notes.map((note) => <StickyNote key={note.id} note={note} />)}
            {operators.length > 0 && <ViewControls view={view} operators={operators} />}
          </ReactFlow>
        </EdgeRouterContext>
      </ZoomFrame>
    </WhyNotContext>
  )
}

/** Operators take their text size and their level of detail from this element, so a zoom renders none of them again. */
function ZoomFrame({ isEditable, children }: { readonly isEditable: boolean; readonly children: ReactNode }) {
  const size = useStore(({ transform: [, , scale] }) => chooseTextSize(scale))
  return (
    <div
      className={styles['graph']}
      style={{ '--operator-text': `${size}px` } as CSSProperties}
      data-editable={isEditable || undefined}
      data-compact={size > 15 || undefined}
      data-titles={size > textSizes.compact || undefined}
    >
      {children}
    </div>
  )
}

type NodeData = OperatorFlowNode['data']

const nodeOf = (data: NodeData, isSelected: boolean, description: string | undefined): OperatorFlowNode => ({
  id: data.operator.id,
  type: 'operator',
  position: toCanvas(data.operator.at),
  data,
  selected: isSelected,
  ariaLabel: description ?? data.operator.title,
  ...nodeSize,
  measured: nodeSize,
  handles: handlesOf(data.operator),
})

const known = new WeakMap<GraphOperator, NodeData>()
/** The same object for the same operator, so that React leaves it alone. */
function dataOf(operator: GraphOperator, isLast: boolean): NodeData {
  const old = known.get(operator)
  const data = old?.isLast === isLast ? old : { operator, isLast }
  known.set(operator, data)
  return data
}

const operatorAt = (operators: readonly GraphOperator[], { x, y }: Point): GraphOperator | undefined =>
  operators.findLast(
    ({ at }) => x >= at.x && x <= at.x + operatorSize.width && y >= at.y && y <= at.y + operatorSize.height,
  )

function ViewControls({ view, operators }: Pick<GraphData, 'operators'> & { readonly view: GraphView }) {
  const { t } = useTranslation(['common', 'editor'])
  const editing = useContext(EditingContext)
  return (
    <Panel position="bottom-left" className={styles['controls'] ?? ''}>
      {editing !== null && (
        <IconButton icon={NoteIcon} label={t('editor:command.addNote')} onPress={editing.onAddNote} />
      )}
      <IconButton icon={Plus} label={t('graph.larger')} onPress={() => view.zoomBy(1.3)} />
      <IconButton icon={Minus} label={t('graph.smaller')} onPress={() => view.zoomBy(1 / 1.3)} />
      <IconButton icon={Maximize} label={t('graph.fit')} onPress={() => view.fit(operators)} />
    </Panel>
  )
}
