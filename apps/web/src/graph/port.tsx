import { Handle, Position, useConnection } from '@xyflow/react'
import { Plus } from 'lucide-react'
import { createContext, useContext, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useFormats } from '../ui/format.tsx'
import { EditingContext, type PortPlace } from './editing.ts'
import { placePort, textSizes } from './geometry.ts'
import type { GraphOperator, GraphPort } from './graph-data.ts'
import styles from './port.module.css'
import { useTargetStyle } from './use-target-style.ts'

export type { PortPlace }

/** Why an edge from one port cannot end at the other; null: it can. Given by an editor. */
export type WhyNot = (from: PortPlace, to: PortPlace) => string | null
export const WhyNotContext = createContext<WhyNot | null>(null)

/** The port that a handle of React Flow stands for; null for the ends of pure order. */
export function placeOf(operator: string, handle: string | null | undefined): PortPlace | null {
  const [side, index] = (handle ?? '').split('-')
  return side === 'in' || side === 'out' ? { operator, side, index: Number(index) } : null
}

export interface PortProps {
  readonly operator: string
  readonly port: GraphPort
  /** Its place from the left, among `count` ports. */
  readonly slot: number
  readonly count: number
  readonly side: 'in' | 'out'
  readonly rows?: number | null
  readonly children?: ReactNode
}

export function Port({ operator, port, slot, count, side, rows = null, children }: PortProps) {
  const whyNot = useContext(WhyNotContext)
  const from = useConnection(({ inProgress, fromHandle }) =>
    inProgress && fromHandle !== null ? `${fromHandle.nodeId}\n${fromHandle.id ?? ''}` : null,
  )
  const verdict = from === null || whyNot === null ? undefined : verdictOf(from, whyNot)
  const { x, width } = placePort(slot, count)
  // The first name, and the second of two, can grow with their text, away from the others.
  const isCrowded = count > 2 && slot > 0
  const maxWidth = isCrowded ? width : `${width / textSizes.usual}em`
  const translate =
    count > 1 && !isCrowded ? `calc(max(0px, 50% - ${width / 2}px) * ${2 * slot - 1})` : 'none'
  // Naming the only table of an operator would add nothing.
  const name = count === 1 && port.name === 'table' ? null : port.label
  return (
    <Handle
      id={`${side}-${port.index}`}
      type={side === 'in' ? 'target' : 'source'}
      position={side === 'in' ? Position.Top : Position.Bottom}
      className={styles['port'] ?? ''}
      style={{ left: x, translate }}
      data-left={(count > 1 && slot === 0) || undefined}
      data-crowded={isCrowded || undefined}
      data-type={port.types[0]}
      data-spare={(port.isSpare === true && verdict !== null) || undefined}
      data-fit={verdict === undefined ? undefined : verdict === null ? 'yes' : 'no'}
      title={verdict ?? `${port.label}: ${port.types.join(' | ')}`}
    >
      <span className={styles['name']} style={{ maxWidth }}>
        {rows === null ? name : <RowCount port={port} rows={rows} />}
      </span>
      {from === null && children}
      {typeof verdict === 'string' && <span className={styles['reason']}>{verdict}</span>}
    </Handle>
  )

  function verdictOf(start: string, ask: WhyNot): string | null | undefined {
    const [id = '', handle] = start.split('\n')
    const place = placeOf(id, handle)
    if (place === null || (id === operator && place.side === side && place.index === port.index))
      return undefined
    return ask(place, { operator, side, index: port.index })
  }
}

function RowCount({ port, rows }: { readonly port: GraphPort; readonly rows: number }) {
  const { t } = useTranslation('editor')
  const { number } = useFormats()
  if (port.name !== 'table') return `${port.label} · ${number(rows)}`
  return t(rows === 1 ? 'trial.row' : 'trial.rows', { rows: number(rows) })
}

/** Opens the search for an operator that takes this output. */
export function PortPlus({ operator, port }: { readonly operator: GraphOperator; readonly port: GraphPort }) {
  const { t } = useTranslation('canvas')
  const editing = useContext(EditingContext)
  const style = useTargetStyle()
  const label = t('addAfter', { operator: operator.title, port: port.label })
  if (port.types[0] === 'Deployment') return null
  return (
    <button
      type="button"
      className={styles['plus']}
      style={style}
      aria-label={label}
      aria-haspopup="dialog"
      title={label}
      onClick={(event) => {
        // A click on the port itself starts an edge.
        event.stopPropagation()
        const { left: x, bottom: y } = event.currentTarget.getBoundingClientRect()
        editing?.onAddAfter({ operator: operator.id, side: 'out', index: port.index }, { x, y })
      }}
      onMouseDown={(event) => event.stopPropagation()}
    >
      <Plus size={18} aria-hidden />
    </button>
  )
}
