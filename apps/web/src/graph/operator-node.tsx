import { Handle, NodeToolbar, Position, type Node, type NodeHandle, type NodeProps } from '@xyflow/react'
import {
  BarChart3,
  Cpu,
  Database,
  FlaskConical,
  History,
  ListTodo,
  Pencil,
  Rocket,
  Sparkles,
  Wand2,
  Waypoints,
  Workflow,
  CircleHelp,
  type LucideIcon,
} from 'lucide-react'
import { memo, useContext } from 'react'
import { useTranslation } from 'react-i18next'
import { errorText } from '../text/server-text.ts'
import { useFormats } from '../ui/format.tsx'
import { operatorSize, portShare, type GraphOperator, type GraphPort } from './graph-data.ts'
import { OperatorMarksContext, type OperatorResult } from './operator-marks.ts'
import styles from './operator-node.module.css'
import { useOperatorState } from './operator-states.ts'
import { OperatorStatus } from './operator-status.tsx'
import { Port } from './port.tsx'

export type OperatorFlowNode = Node<{ readonly operator: GraphOperator }, 'operator'>

export const categoryIcons: Readonly<Record<GraphOperator['category'], LucideIcon>> = {
  read: Database,
  preprocess: Wand2,
  feature: Waypoints,
  train: Cpu,
  predict: Sparkles,
  evaluate: BarChart3,
  deploy: Rocket,
  test: FlaskConical,
  flow: Workflow,
  task: ListTodo,
  unknown: CircleHelp,
}

/** A title with more letters is set smaller, and may take two lines. */
const oneLine = 17
const portSize = 14
const orderSize = 12

/** Places of the ports, so that edges can be drawn before anything was measured. */
export function handlesOf({ inputs, outputs }: GraphOperator): NodeHandle[] {
  const { width, height } = operatorSize
  const handle = (type: 'source' | 'target', { index }: GraphPort, count: number): NodeHandle => ({
    id: `${type === 'source' ? 'out' : 'in'}-${index}`,
    type,
    position: type === 'source' ? Position.Bottom : Position.Top,
    x: portShare(index, count) * width - portSize / 2,
    y: (type === 'source' ? height : 0) - portSize / 2,
    width: portSize,
    height: portSize,
  })
  const order = (type: 'source' | 'target'): NodeHandle => ({
    id: 'order',
    type,
    position: type === 'source' ? Position.Right : Position.Left,
    x: (type === 'source' ? width : 0) - orderSize / 2,
    y: (height - orderSize) / 2,
    width: orderSize,
    height: orderSize,
  })
  return [
    ...inputs.map((port) => handle('target', port, inputs.length)),
    ...outputs.map((port) => handle('source', port, outputs.length)),
    order('target'),
    order('source'),
  ]
}

export const OperatorNode = memo(function OperatorNode({
  data: { operator },
  selected,
  isConnectable,
}: NodeProps<OperatorFlowNode>) {
  const { id, title, subtitle, category, inputs, outputs } = operator
  const state = useOperatorState(id)
  const { problems, clear, results, toolbar } = useContext(OperatorMarksContext)
  const result = results?.get(id)
  const mark = problems.get(id)
  const count = (mark?.errors ?? 0) + (mark?.warnings ?? 0)
  const Icon = categoryIcons[category]
  const order = { id: 'order', isConnectable, className: styles['order'] ?? '' }
  return (
    <div
      className={styles['operator']}
      data-category={category}
      data-selected={selected || undefined}
      data-state={state?.state}
      data-changed={result?.change ?? undefined}
      data-faded={(clear !== null && !clear.has(id)) || undefined}
    >
      <Icon size={18} aria-hidden className={styles['icon']} />
      <div className={styles['texts']}>
        <strong title={title} data-long={title.length > oneLine || undefined}>
          {title}
        </strong>
        {state === undefined ? <small title={id}>{subtitle}</small> : <OperatorStatus progress={state} />}
      </div>
      {operator.isOnSpark === true && <span className={styles['platform']}>Spark</span>}
      {operator.isRepeated === true && <span className={styles['repeated']}>for_each</span>}
      {count > 0 && (
        <span className={styles['mark']} data-tone={mark?.errors === 0 ? 'warn' : 'bad'}>
          {count}
        </span>
      )}
      {result !== undefined && <ResultMarks result={result} outputs={outputs} />}
      {selected && toolbar != null && (
        <NodeToolbar position={Position.Right} offset={12} className={styles['toolbar'] ?? ''}>
          {toolbar}
        </NodeToolbar>
      )}
      {inputs.map((port) => (
        <Port key={port.index} operator={id} port={port} count={inputs.length} side="in" />
      ))}
      {outputs.map((port) => (
        <Port key={port.index} operator={id} port={port} count={outputs.length} side="out" />
      ))}
      <Handle {...order} type="target" position={Position.Left} />
      <Handle {...order} type="source" position={Position.Right} />
    </div>
  )
})

interface ResultMarksProps {
  readonly result: OperatorResult
  readonly outputs: readonly GraphPort[]
}

/** Below the operator: the rows at each output port, or its error. */
function ResultMarks({ result: { task, change }, outputs }: ResultMarksProps) {
  const { t } = useTranslation('editor')
  const { number } = useFormats()
  const Icon = change === 'own' ? Pencil : History
  const error = task.error === null ? null : errorText(task.error)
  return (
    <>
      {outputs.map(({ index }) => {
        const count = task.outputs[index]?.rows ?? null
        if (count === null || task.outputs[index]?.type !== 'Table') return null
        const text = t(count === 1 ? 'trial.row' : 'trial.rows', { rows: number(count) })
        const isLast = index === outputs.length - 1
        return (
          <small
            key={index}
            className={styles['rows']}
            style={{ left: `${portShare(index, outputs.length) * 100}%` }}
            data-before={(index === 0 && !isLast) || undefined}
          >
            {index === 0 || isLast ? text : number(count)}
          </small>
        )
      })}
      {error !== null && (
        <small className={styles['error']} title={error}>
          {error}
        </small>
      )}
      {change !== null && (
        <span className={styles['changed']} title={t(`trial.changed.${change}`)}>
          <Icon size={11} aria-hidden />
        </span>
      )}
    </>
  )
}
