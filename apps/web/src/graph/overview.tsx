import { useStoreApi } from '@xyflow/react'
import { useContext, useEffect, useRef } from 'react'
import type { Edge } from '../document/document.ts'
import { stateLook } from '../ui/state.tsx'
import styles from './dag-graph.module.css'
import { stretch } from './geometry.ts'
import { operatorSize, type GraphOperator } from './graph-data.ts'
import { OperatorMarksContext } from './operator-marks.ts'
import { OperatorStatesContext } from './operator-states.ts'

export interface OverviewProps {
  readonly operators: readonly GraphOperator[]
  readonly byId: ReadonlyMap<string, GraphOperator>
  readonly edges: readonly Edge[]
  readonly selected: ReadonlySet<string>
}

const toneOf: Readonly<Record<GraphOperator['category'], string>> = {
  read: '--busy',
  preprocess: '--accent',
  feature: '--accent',
  train: '--warn',
  predict: '--accent',
  evaluate: '--good',
  deploy: '--busy',
  test: '--accent',
  flow: '--wait',
  task: '--idle',
  unknown: '--bad',
}

/** All operators from far away, as one drawing: thousands cost no more than a hundred. */
export function Overview({ operators, byId, edges, selected }: OverviewProps) {
  const canvas = useRef<HTMLCanvasElement>(null)
  const store = useStoreApi()
  const states = useContext(OperatorStatesContext)
  const { problems, clear } = useContext(OperatorMarksContext)
  useEffect(() => {
    const element = canvas.current
    const pen = element?.getContext('2d')
    if (element === null || pen === null || pen === undefined) return
    const style = getComputedStyle(element)
    const colours = new Map<string, string>()
    const colour = (name: string): string => {
      const known = colours.get(name) ?? style.getPropertyValue(name).trim()
      colours.set(name, known)
      return known
    }
    const isBad = ({ id }: GraphOperator): boolean =>
      states.get(id)?.state === 'failed' || (problems.get(id)?.errors ?? 0) > 0
    /** Of a run its states are what is looked for; of a document what its operators do. */
    const toneIn = (operator: GraphOperator): string => {
      if (isBad(operator)) return '--bad'
      if (clear?.has(operator.id) === false) return '--line'
      const state = states.get(operator.id)?.state
      if (state === undefined) return toneOf[operator.category]
      const { tone } = stateLook[state]
      return tone === 'idle' ? '--line-strong' : `--${tone}`
    }
    let byTone = groupedBy(operators, toneIn)
    let isOutdated = false

    const draw = (): void => {
      if (isOutdated) byTone = groupedBy(operators, toneIn)
      isOutdated = false
      const bad = byTone.get('--bad') ?? []
      const { transform, width, height } = store.getState()
      const [x, y, scale] = transform
      const density = window.devicePixelRatio
      if (element.width !== width * density || element.height !== height * density) {
        element.width = width * density
        element.height = height * density
      }
      pen.setTransform(density, 0, 0, density, 0, 0)
      pen.clearRect(0, 0, width, height)
      pen.setTransform(density * scale, 0, 0, density * scale, density * x, density * y)
      pen.scale(stretch.x, stretch.y)
      // Of thousands of short lines nothing is seen but grey, and they are what takes the time.
      if (scale > 0.12 || edges.length < 1_000) {
        pen.beginPath()
        for (const { source, target } of edges) {
          const [a, b] = [byId.get(source), byId.get(target)]
          if (a === undefined || b === undefined) continue
          pen.moveTo(a.at.x + operatorSize.width / 2, a.at.y + operatorSize.height)
          pen.lineTo(b.at.x + operatorSize.width / 2, b.at.y)
        }
        pen.strokeStyle = colour('--line-strong')
        pen.lineWidth = 0.7 / scale
        pen.stroke()
      }
      const { width: wide, height: high } = operatorSize
      for (const [tone, some] of byTone) {
        if (some === bad) continue
        pen.fillStyle = colour(tone)
        for (const { at } of some) pen.fillRect(at.x, at.y, wide, high)
      }
      // Failures are seen at any size.
      pen.fillStyle = colour('--bad')
      const least = 6 / scale
      for (const { at } of bad) pen.fillRect(at.x, at.y, Math.max(wide, least), Math.max(high, least))
      pen.strokeStyle = colour('--focus')
      pen.lineWidth = 3 / scale
      for (const id of selected) {
        const at = byId.get(id)?.at
        if (at !== undefined) pen.strokeRect(at.x, at.y, wide, high)
      }
    }
    let frame = 0
    const later = (): void => {
      cancelAnimationFrame(frame)
      frame = requestAnimationFrame(draw)
    }
    draw()
    const ends = [
      store.subscribe((now, before) => {
        if (now.transform !== before.transform || now.width !== before.width || now.height !== before.height)
          later()
      }),
      states.listenToAll(() => {
        isOutdated = true
        later()
      }),
    ]
    return () => {
      for (const end of ends) end()
      cancelAnimationFrame(frame)
    }
  }, [operators, byId, edges, selected, store, states, problems, clear])
  return <canvas ref={canvas} className={styles['overview']} aria-hidden />
}

function groupedBy(
  operators: readonly GraphOperator[],
  toneIn: (operator: GraphOperator) => string,
): Map<string, GraphOperator[]> {
  const groups = new Map<string, GraphOperator[]>()
  for (const operator of operators) {
    const tone = toneIn(operator)
    const group = groups.get(tone)
    if (group === undefined) groups.set(tone, [operator])
    else group.push(operator)
  }
  return groups
}
