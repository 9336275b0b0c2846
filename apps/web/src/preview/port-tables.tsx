import { useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useEditorState } from '../canvas/editor-state.ts'
import { useTitles } from '../canvas/titles.ts'
import { Tag } from '../learn/tag.tsx'
import { valueText } from '../run/parameters.ts'
import { useFormats } from '../ui/format.tsx'
import { Table } from '../ui/table.tsx'
import { usePreviewed, type OperatorPreview } from './preview-state.ts'
import styles from './preview.module.css'
import { currentPreview } from './same-work.ts'

type Output = OperatorPreview['view']['outputs'][number]

export interface PortTablesProps {
  readonly operator: string
  readonly actions: ReactNode
  /** Shown above the table. */
  readonly children: ReactNode
}

/** More columns than these make the page slow. */
const shownColumns = 300

const rounded = (cell: unknown): unknown =>
  typeof cell === 'number' && !Number.isInteger(cell) && Math.abs(cell) < 1e6
    ? Number(cell.toPrecision(7))
    : cell

/** One button for each table that enters or leaves the operator, and the chosen table. */
export function PortTables({ operator, actions, children }: PortTablesProps) {
  const { t } = useTranslation('preview')
  const titles = useTitles()
  const document = useEditorState((state) => state.document)
  const previewed = usePreviewed()
  const [wish, setWish] = useState<string | null>(null)
  const tablesOf = (id: string): Output[] =>
    currentPreview(previewed, document, id)?.outputs.filter(({ columns }) => columns !== null) ?? []
  const inputs = document.edges
    .filter(({ target }) => target === operator)
    .toSorted((a, b) => (a.targetPort ?? 0) - (b.targetPort ?? 0))
    .flatMap(({ source, sourcePort, targetPort }) =>
      tablesOf(source)
        .filter(({ port }) => port === sourcePort)
        .map((table) => ({ side: 'in' as const, index: targetPort ?? 0, table })),
    )
  const outputs = tablesOf(operator).map((table) => ({ side: 'out' as const, index: table.port, table }))
  const ports = [...inputs, ...outputs].map(({ side, index, table }) => ({
    key: `${side} ${index}`,
    title: t(side === 'in' ? 'input' : 'output', { name: titles.port({ operator, side, index }) }),
    table,
  }))
  const chosen = ports.find(({ key }) => key === wish) ?? ports[inputs.length] ?? ports[0]
  return (
    <>
      <div className={styles['bar']}>
        {ports.map(({ key, title }) => (
          <button
            key={key}
            type="button"
            className={styles['port']}
            aria-pressed={key === chosen?.key}
            onClick={() => setWish(key)}
          >
            {title}
          </button>
        ))}
        {chosen !== undefined && <Shape table={chosen.table} />}
        {actions}
      </div>
      {children}
      {chosen !== undefined && <Rows label={chosen.title} table={chosen.table} />}
    </>
  )
}

function Shape({ table }: { readonly table: Output }) {
  const { t } = useTranslation('preview')
  const { number } = useFormats()
  const count = table.columns?.length ?? 0
  const sizes = { columns: number(count), shown: number(table.rows.length), rows: number(table.row_count) }
  return (
    <>
      <span className="hint">{t(table.is_sample ? 'shapeOfSample' : 'shape', sizes)}</span>
      {!table.is_exact && <Tag tone="warn">{t('inexact')}</Tag>}
      {count > shownColumns && <Tag>{t('cut', { shown: shownColumns })}</Tag>}
    </>
  )
}

function Rows({ label, table: { columns, rows } }: { readonly label: string; readonly table: Output }) {
  const { t } = useTranslation('preview')
  return (
    <div className={styles['rows']}>
      <Table
        label={label}
        rows={rows}
        columns={(columns ?? []).slice(0, shownColumns).map(({ name, type, nulls }, index) => ({
          title: (
            <>
              {name} <small>{nulls === 0 ? type : t('typeWithGaps', { type, nulls })}</small>
            </>
          ),
          cell: (cells: readonly unknown[]) =>
            cells[index] === null ? <i className="muted">null</i> : valueText(rounded(cells[index])),
          ...(/^(u?int|float|decimal)/.test(type) && { align: 'end' as const }),
        }))}
      />
    </div>
  )
}
