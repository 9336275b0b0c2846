import {
  BaseEdge,
  EdgeLabelRenderer,
  MarkerType,
  getBezierPath,
  type Edge as FlowEdge,
  type EdgeProps,
} from '@xyflow/react'
import { Plus, X } from 'lucide-react'
import { useContext } from 'react'
import type { Edge } from '../document/document.ts'
import { EditingContext } from './editing.ts'
import styles from './wire.module.css'

export type WireFlowEdge = FlowEdge<{ readonly edge: Edge }, 'wire'>

export const idOfEdge = ({ source, sourcePort, target, targetPort }: Edge): string =>
  `${source}:${sourcePort}→${target}:${targetPort}`

export const wireOf = (edge: Edge, isSelected: boolean, isFaded: boolean): WireFlowEdge => ({
  id: idOfEdge(edge),
  type: 'wire',
  source: edge.source,
  target: edge.target,
  sourceHandle: edge.sourcePort === null ? 'order' : `out-${edge.sourcePort}`,
  targetHandle: edge.targetPort === null ? 'order' : `in-${edge.targetPort}`,
  data: { edge },
  selected: isSelected,
  className: [
    edge.sourcePort === null ? (styles['order'] ?? '') : '',
    isFaded ? (styles['faded'] ?? '') : '',
  ].join(' '),
  ...(edge.sourcePort === null ? { markerEnd: { type: MarkerType.ArrowClosed } } : {}),
})

/** An edge. The chosen one can be cut, and takes an operator into its middle. */
export function Wire({ id, data, selected, markerEnd, ...ends }: EdgeProps<WireFlowEdge>) {
  const editing = useContext(EditingContext)
  const [path, x, y] = getBezierPath(ends)
  return (
    <>
      <BaseEdge
        id={id}
        path={path}
        interactionWidth={18}
        {...(markerEnd === undefined ? {} : { markerEnd })}
      />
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
