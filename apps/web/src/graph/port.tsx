import type { PortType } from '@celeriac/dag'
import { Handle, Position, useConnection } from '@xyflow/react'
import { createContext, useContext } from 'react'
import { portShare, type GraphPort } from './graph-data.ts'
import styles from './port.module.css'

/** One end of an edge that is being drawn. */
export interface PortPlace {
  readonly operator: string
  readonly side: 'in' | 'out'
  readonly index: number
}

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
  readonly count: number
  readonly side: 'in' | 'out'
}

export function Port({ operator, port, count, side }: PortProps) {
  const whyNot = useContext(WhyNotContext)
  const from = useConnection(({ inProgress, fromHandle }) =>
    inProgress && fromHandle !== null ? `${fromHandle.nodeId}\n${fromHandle.id ?? ''}` : null,
  )
  const verdict = from === null || whyNot === null ? undefined : verdictOf(from, whyNot)
  return (
    <Handle
      id={`${side}-${port.index}`}
      type={side === 'in' ? 'target' : 'source'}
      position={side === 'in' ? Position.Top : Position.Bottom}
      className={styles['port'] ?? ''}
      style={{ left: `${portShare(port.index, count) * 100}%` }}
      data-type={port.types[0]}
      data-fit={verdict === undefined ? undefined : verdict === null ? 'yes' : 'no'}
      title={verdict ?? `${port.label}: ${port.types.join(' | ')}`}
    >
      <span className={styles['letter']}>{portLetters[port.types[0] as PortType]}</span>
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

/** Each type has a letter, a shape and a colour of its own (`port.module.css`), so that none of them is needed alone. */
export const portLetters: Readonly<Record<PortType, string>> = {
  Table: 'T',
  Model: 'M',
  Transform: 'F',
  Report: 'R',
  Deployment: 'D',
}
