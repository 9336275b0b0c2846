import { useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useEditorState } from '../canvas/editor-state.ts'
import { useTitles } from '../canvas/titles.ts'
import { Tag } from '../ui/tag.tsx'
import { valueText } from '../run/parameters.ts'
import { putLeadingFirst, type ColumnTools } from '../table/column-tools.ts'
import { useTypeName } from '../table/type-names.ts'
import { useFormats } from '../ui/format.tsx'
import { Table } from '../ui/table.tsx'
import { useColumnTools } from './column-tools.tsx'
import { usePreviewed, type PreviewTable } from './preview-state.ts'
import styles from './preview.module.css'
import { currentPreview } from './same-work.ts'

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
  const toolsAt = useColumnTools(operator)
  const [wish, setWish] = useState<string | null>(null)
  const tablesOf = (id: string): PreviewTable[] =>
    currentPreview(previewed, document, id)?.outputs.filter(({ columns }) => columns !== null) ?? []
  const inputs = document.edges
    .filter(({ target }) => target === operator)
    .toSorted((a, b) => (a.targetPort ?? 0) - (b.targetPort ?? 0))
    .flatMap((edge) =>
      tablesOf(edge.source)
        .filter(({ port }) => port === edge.sourcePort)
        .map((table) => ({ side: 'in' as const, index: edge.targetPort ?? 0, place: edge, table })),
    )
  const outputs = tablesOf(operator).map((table) => ({
    side: 'out' as const,
    index: table.port,
    place: table.port,
    table,
  }))
  const ports = [...inputs, ...outputs].map(({ side, index, place, table }) => ({
    key: `${side} ${index}`,
    title: t(side === 'in' ? 'input' : 'output', { name: titles.port({ operator, side, index }) }),
    place,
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
      {chosen !== undefined && (
        <Rows label={chosen.title} table={chosen.table} tools={toolsAt(chosen.place)} />
      )}
    </>
  )
}

function Shape({ table }: { readonly table: PreviewTable }) {
  const { t } = useTranslation('preview')
  const { number } = useFormats()
  const count = table.columns?.length ?? 0
  const sizes = { columns: number(count), shown: number(table.rows.length), rows: number(table.row_count) }
  return (
    <>
      <span className="hint">{t(table.is_sample ? 'shapeOfSample' : 'shape', sizes)}</span>
      {!table.is_exact && <Tag tone="warn">{t('inexact')}</Tag>}
      {table.may_lack_matches === true && <Tag tone="warn">{t('sampledMatches')}</Tag>}
      {count > shownColumns && <Tag>{t('cut', { shown: shownColumns })}</Tag>}
    </>
  )
}

interface RowsProps {
  readonly label: string
  readonly table: PreviewTable
  readonly tools: ColumnTools
}

function Rows({ label, table: { columns, rows }, tools }: RowsProps) {
  const { t } = useTranslation('preview')
  const typeName = useTypeName()
  const ordered = putLeadingFirst(columns?.map((column, index) => ({ ...column, index })) ?? [], tools)
  return (
    <div className={styles['rows']}>
      <Table
        label={label}
        rows={rows}
        columns={ordered.slice(0, shownColumns).map(({ name, type, nulls, index }) => ({
          title: (
            <span className={styles['heading']}>
              {name}{' '}
              <small>
                {nulls === 0 ? typeName(type) : t('typeWithGaps', { type: typeName(type), nulls })}
              </small>
            </span>
          ),
          tools: tools.render(
            { name, type },
            rows.map((cells) => cells[index]),
          ),
          cell: (cells: readonly unknown[]) =>
            cells[index] === null ? <i className="muted">null</i> : valueText(rounded(cells[index])),
          ...(/^(u?int|float|decimal)/.test(type) && { align: 'end' as const }),
        }))}
      />
    </div>
  )
}
