import type { DatasetView } from '@celeriac/contracts/http'
import { Handle, Position, type Node, type NodeHandle, type NodeProps } from '@xyflow/react'
import { CircleAlert, History, Pencil, TriangleAlert } from 'lucide-react'
import { memo, useContext, useMemo, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { errorText } from '../text/server-text.ts'
import { OperatorIcon } from '../ui/operator-icon.tsx'
import { nodeSize, placePort, portHeight } from './geometry.ts'
import type { GraphOperator, GraphPort } from './graph-data.ts'
import { OperatorMarksContext } from './operator-marks.ts'
import styles from './operator-node.module.css'
import { useOperatorState } from './operator-states.ts'
import { OperatorStatus } from './operator-status.tsx'
import { summarizeOperator } from './operator-summary.ts'
import { Port, PortPlus } from './port.tsx'

export type OperatorFlowNode = Node<
  { readonly operator: GraphOperator; readonly isLast: boolean },
  'operator'
>

const orderSize = 12

/** Places of the ports, so that edges can be drawn before anything was measured. */
export function handlesOf({ inputs, outputs }: GraphOperator): NodeHandle[] {
  const { width, height } = nodeSize
  const handle = (
    type: 'source' | 'target',
    { index }: GraphPort,
    slot: number,
    count: number,
  ): NodeHandle => ({
    id: `${type === 'source' ? 'out' : 'in'}-${index}`,
    type,
    position: type === 'source' ? Position.Bottom : Position.Top,
    x: placePort(slot, count).x - portHeight / 2,
    y: (type === 'source' ? height : 0) - portHeight / 2,
    width: portHeight,
    height: portHeight,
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
    ...inputs.map((port, slot) => handle('target', port, slot, inputs.length)),
    ...outputs.map((port, slot) => handle('source', port, slot, outputs.length)),
    order('target'),
    order('source'),
  ]
}

export const OperatorNode = memo(function OperatorNode(props: NodeProps<OperatorFlowNode>) {
  const params = Object.values(props.data.operator.manifest?.params.properties ?? {})
  const readsDataset = params.some((spec) => spec['format'] === 'dataset-id')
  return readsDataset ? <DatasetReaderBox {...props} /> : <OperatorBox {...props} />
})

/** A separate component, because even a disabled query would cost an observer in each of thousands of nodes. */
function DatasetReaderBox(props: NodeProps<OperatorFlowNode>) {
  const { data } = useRead(requests.listDatasets({ limit: 200 }))
  return <OperatorBox {...props} datasets={data?.items} />
}

function OperatorBox({
  data: { operator, isLast },
  selected,
  isConnectable,
  datasets,
}: NodeProps<OperatorFlowNode> & { readonly datasets?: readonly DatasetView[] | undefined }) {
  const { t, i18n } = useTranslation(['canvas', 'editor'])
  const { id, title, subtitle, category, inputs, outputs, written, manifest } = operator
  const state = useOperatorState(id)
  const { problems, clear, results } = useContext(OperatorMarksContext)
  const [isHovered, setHovered] = useState(false)
  const change = results?.get(id)?.change ?? null
  const mark = problems.get(id)
  const isChinese = i18n.language === 'zh'
  const summary = useMemo(
    () => written && summarizeOperator(written, manifest, { t, isChinese, datasets }),
    [written, manifest, t, isChinese, datasets],
  )
  const error = state?.error == null || state.state !== 'failed' ? null : errorText(state.error)
  const line = error ?? (summary || subtitle)
  const order = { id: 'order', isConnectable, className: styles['order'] ?? '' }
  return (
    <div
      className={styles['operator']}
      style={nodeSize}
      data-category={category}
      data-selected={selected || undefined}
      data-state={state?.state}
      data-changed={change ?? undefined}
      data-faded={(clear !== null && !clear.has(id)) || undefined}
      onPointerEnter={({ buttons }) => setHovered(isConnectable && buttons === 0)}
      onPointerLeave={() => setHovered(false)}
    >
      <span className={styles['icon']}>
        <OperatorIcon manifest={manifest} category={category} size={19} />
      </span>
      <div className={styles['texts']}>
        <div className={styles['heading']}>
          <strong title={`${title} (${id})`}>{title}</strong>
          {state !== undefined && <OperatorStatus progress={state} isShort />}
          {state === undefined && line !== subtitle && <span className={styles['subtitle']}>{subtitle}</span>}
        </div>
        <small title={line} data-error={error !== null || undefined}>
          {line}
        </small>
      </div>
      {operator.isOnSpark === true && <span className={styles['badge']}>Spark</span>}
      {operator.isRepeated === true && <span className={styles['badge']}>for_each</span>}
      {mark !== undefined && (
        <span
          className={styles['mark']}
          data-tone={mark.errors === 0 ? 'warn' : 'bad'}
          title={mark.text}
          role="img"
          aria-label={`${t(mark.errors === 0 ? 'editor:problems.warning' : 'editor:problems.error')}: ${mark.text}`}
        >
          {mark.errors === 0 ? (
            <TriangleAlert size={13} aria-hidden />
          ) : (
            <CircleAlert size={13} aria-hidden />
          )}
          {mark.errors + mark.warnings}
        </span>
      )}
      {change !== null && (
        <span className={styles['changed']} title={t(`editor:trial.changed.${change}`)}>
          {change === 'own' ? <Pencil size={11} aria-hidden /> : <History size={11} aria-hidden />}
        </span>
      )}
      {inputs.map((port, slot) => (
        <Port key={port.index} operator={id} port={port} slot={slot} count={inputs.length} side="in" />
      ))}
      {outputs.map((port, slot) => (
        <Port
          key={port.index}
          operator={id}
          port={port}
          slot={slot}
          count={outputs.length}
          side="out"
          rows={port.types[0] === 'Table' ? (state?.outputs[port.index]?.rows ?? null) : null}
        >
          {isConnectable && (selected || isHovered || isLast) && <PortPlus operator={operator} port={port} />}
        </Port>
      ))}
      <Handle {...order} type="target" position={Position.Left} />
      <Handle {...order} type="source" position={Position.Right} />
    </div>
  )
}
