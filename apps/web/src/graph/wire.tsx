import {
  BaseEdge,
  EdgeLabelRenderer,
  MarkerType,
  ViewportPortal,
  getBezierPath,
  type Edge as FlowEdge,
  type EdgeProps,
} from '@xyflow/react'
import { Plus, Split, X } from 'lucide-react'
import { createContext, useContext } from 'react'
import { useTranslation } from 'react-i18next'
import type { Edge } from '../document/document.ts'
import type { EdgeMeaning } from './edge-meanings.ts'
import { drawRoute, type EdgeRouter } from './edge-router.ts'
import { EditingContext } from './editing.ts'
import { nodeSize } from './geometry.ts'
import type { GraphOperator } from './graph-data.ts'
import styles from './wire.module.css'

export type WireFlowEdge = FlowEdge<
  { readonly edge: Edge; readonly isDragged: boolean } & Pick<EdgeMeaning, 'values'>,
  'wire'
>

export const EdgeRouterContext = createContext<EdgeRouter | null>(null)

interface WireState {
  /** The type of its output port, which gives it its colour. */
  readonly type: string | undefined
  readonly isSelected: boolean
  readonly isFaded: boolean
  /** One of its operators is being dragged. It is a plain curve until the drop. */
  readonly isDragged: boolean
}

export const idOfEdge = ({ source, sourcePort, target, targetPort }: Edge): string =>
  `${source}:${sourcePort}→${target}:${targetPort}`

export const wireOf = (
  edge: Edge,
  meaning: EdgeMeaning,
  { type, isSelected, isFaded, isDragged }: WireState,
): WireFlowEdge => ({
  id: idOfEdge(edge),
  type: 'wire',
  source: edge.source,
  target: edge.target,
  sourceHandle: edge.sourcePort === null ? 'order' : `out-${edge.sourcePort}`,
  targetHandle: edge.targetPort === null ? 'order' : `in-${edge.targetPort}`,
  data: { edge, isDragged, ...meaning },
  selected: isSelected,
  className: [
    edge.sourcePort === null ? (styles['order'] ?? '') : '',
    edge.isImplied === true ? (styles['reference'] ?? '') : '',
    meaning.isCondition === true ? (styles['condition'] ?? '') : '',
    meaning.isAdded === true ? (styles['added'] ?? '') : '',
    styles[type?.toLowerCase() ?? ''] ?? '',
    isFaded ? (styles['faded'] ?? '') : '',
  ].join(' '),
  ...(edge.sourcePort === null ? { markerEnd: { type: MarkerType.ArrowClosed } } : {}),
})

/** An edge. The chosen one can be cut, and takes an operator into its middle. */
export function Wire({ id, data, selected, markerEnd, ...ends }: EdgeProps<WireFlowEdge>) {
  const editing = useContext(EditingContext)
  const router = useContext(EdgeRouterContext)
  const route =
    data === undefined || data.isDragged
      ? null
      : router?.route({
          from: { x: ends.sourceX, y: ends.sourceY },
          to: { x: ends.targetX, y: ends.targetY },
          isSideways: data.edge.sourcePort === null,
        })
  const [path, x, y] = route == null ? getBezierPath(ends) : drawRoute(route)
  return (
    <>
      <BaseEdge
        id={id}
        path={path}
        interactionWidth={18}
        {...(markerEnd === undefined ? {} : { markerEnd })}
      />
      {data?.values !== undefined && (selected !== true || editing === null) && (
        <EdgeLabelRenderer>
          <code
            className={styles['values']}
            style={{ transform: `translate(-50%, -50%) translate(${x}px, ${y}px)` }}
          >
            {data.values.join(', ')}
          </code>
        </EdgeLabelRenderer>
      )}
      {selected === true && editing !== null && data !== undefined && (
        <EdgeLabelRenderer>
          <div
            className={`${styles['tools']} nodrag nopan`}
            style={{ transform: `translate(-50%, -50%) translate(${x}px, ${y}px)` }}
          >
            {data.edge.sourcePort !== null && (
              <button
                type="button"
                aria-label={editing.labels.insert}
                title={editing.labels.insert}
                onClick={({ clientX, clientY }) => editing.onInsert(data.edge, { x: clientX, y: clientY })}
              >
                <Plus size={15} aria-hidden />
              </button>
            )}
            {data.edge.isImplied === true ? (
              <small>{editing.labels.implied}</small>
            ) : (
              <button
                type="button"
                aria-label={editing.labels.remove}
                title={editing.labels.remove}
                onClick={() => editing.onDisconnect(data.edge)}
              >
                <X size={15} aria-hidden />
              </button>
            )}
          </div>
        </EdgeLabelRenderer>
      )}
    </>
  )
}

/** The `when` of an operator at its upper right corner, where it covers no port. */
export function ConditionGate({ condition, at }: Pick<GraphOperator, 'at'> & { readonly condition: string }) {
  const { t } = useTranslation()
  const place = `translate(${at.x + nodeSize.width - 24}px, ${at.y - 14}px)`
  return (
    <ViewportPortal>
      <div className={styles['gate']} style={{ transform: place }} title={t('graph.when', { condition })}>
        <Split size={12} aria-hidden />
        <span className="ellipsis">{condition}</span>
      </div>
    </ViewportPortal>
  )
}
