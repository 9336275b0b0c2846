import {
  useEffect,
  useId,
  useMemo,
  useRef,
  useState,
  type CSSProperties,
  type KeyboardEvent,
  type MouseEvent,
} from 'react'
import { useTranslation } from 'react-i18next'
import { GridHead, headRow, pickRow } from './grid-head.tsx'
import type { GridModel } from './grid-model.ts'
import { GridRow } from './grid-row.tsx'
import { useGridWords } from './grid-words.ts'
import styles from './grid.module.css'
import { headHeight, rowHeight, useGridWindow } from './use-grid-window.ts'

/** A cell, or with an empty operator the head of a run. */
export interface GridPlace {
  readonly run: string
  readonly operator: string
}

export interface RunGridProps {
  readonly grid: GridModel
  readonly operators: readonly string[]
  readonly showsDurations: boolean
  readonly opened: GridPlace | null
  readonly onOpen: (place: GridPlace | null) => void
  readonly picked: ReadonlySet<string>
  readonly onPick: (runs: ReadonlySet<string>) => void
}

const pageRows = 10

/** Operators by runs. Only the cells in view exist, so the frame keeps the focus and names the active cell. */
export function RunGrid({ grid, operators, showsDurations, opened, onOpen, picked, onPick }: RunGridProps) {
  const { t } = useTranslation('dags')
  const words = useGridWords()
  const id = useId()
  const frame = useRef<HTMLDivElement>(null)
  const columns = useMemo(() => grid.runs.map((run) => run.id), [grid])
  const longestName = useMemo(() => Math.max(0, ...grid.operators.map(({ length }) => length)), [grid])
  const nameWidth = window.innerWidth < 700 ? 110 : Math.min(280, Math.max(170, 80 + 7.5 * longestName))
  const cellWidth = showsDurations ? 58 : 26
  const view = useGridWindow(frame, { nameWidth, cellWidth, rows: operators.length, columns })

  // The cursor holds ids, because live updates and filters move the rows and columns.
  const [cursor, setCursor] = useState<(GridPlace & { readonly isPick?: boolean }) | null>(opened)
  const found = columns.indexOf(cursor?.run ?? '')
  const column = found < 0 ? columns.length - 1 : found
  const operatorRow = operators.indexOf(cursor?.operator ?? '')
  const row = operatorRow >= 0 ? operatorRow : cursor?.isPick === true ? pickRow : headRow
  const placeAt = (atRow: number, atColumn: number): GridPlace => ({
    run: columns[atColumn] ?? '',
    operator: operators[atRow] ?? '',
  })

  // The panel takes width from the grid, which may push the opened cell out of view.
  useEffect(() => {
    if (opened !== null && columns.includes(opened.run))
      view.reveal(operators.indexOf(opened.operator), columns.indexOf(opened.run))
    // oxlint-disable-next-line react-hooks/exhaustive-deps -- a live update must not move the view
  }, [opened?.run, opened?.operator, view.width])

  const lastPicked = useRef('')
  const pick = (at: number, isRange: boolean): void => {
    const run = columns[at] ?? ''
    const other = isRange && columns.includes(lastPicked.current) ? columns.indexOf(lastPicked.current) : at
    const next = new Set(picked)
    for (const each of columns.slice(Math.min(at, other), Math.max(at, other) + 1))
      next[picked.has(run) ? 'delete' : 'add'](each)
    lastPicked.current = run
    onPick(next)
  }
  const activate = (atRow: number, atColumn: number, isRange: boolean): void => {
    setCursor({ ...placeAt(atRow, atColumn), isPick: atRow === pickRow })
    if (atRow === pickRow) pick(atColumn, isRange)
    else onOpen(placeAt(atRow, atColumn))
  }
  const onClick = ({ target, shiftKey }: MouseEvent): void => {
    const cell = (target as HTMLElement).closest<HTMLElement>('[data-column]')
    if (cell !== null) activate(Number(cell.dataset['row']), Number(cell.dataset['column']), shiftKey)
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.altKey || event.metaKey) return
    const moves: Readonly<Record<string, readonly [rows: number, columns: number]>> = {
      ArrowUp: [-1, 0],
      ArrowDown: [1, 0],
      ArrowLeft: [0, -1],
      ArrowRight: [0, 1],
      PageUp: [-pageRows, 0],
      PageDown: [pageRows, 0],
      Home: [event.ctrlKey ? -Infinity : 0, -Infinity],
      End: [event.ctrlKey ? Infinity : 0, Infinity],
    }
    const move = moves[event.key]
    if (move !== undefined) {
      const toRow = Math.max(headRow, Math.min(operators.length - 1, row + move[0]))
      const toColumn = Math.max(0, Math.min(columns.length - 1, column + move[1]))
      setCursor({ ...placeAt(toRow, toColumn), isPick: toRow === pickRow })
      view.reveal(toRow, toColumn)
      if (opened !== null && toRow !== pickRow) onOpen(placeAt(toRow, toColumn))
    } else if (event.key === 'Enter') activate(row, column, event.shiftKey)
    else if (event.key === ' ') pick(column, event.shiftKey)
    else if (event.key === 'Escape') onOpen(null)
    else return
    event.preventDefault()
  }

  const withActive = (indexes: number[], active: number): number[] =>
    active < 0 || indexes.includes(active) ? indexes : [...indexes, active].toSorted((a, b) => a - b)
  const shared = { id, grid, words, columns: withActive(view.columns, column), openedRun: opened?.run }
  const sizes = {
    '--name-width': `${nameWidth}px`,
    '--cell-width': `${cellWidth}px`,
    '--row-height': `${rowHeight}px`,
    '--head-height': `${headHeight}px`,
    '--width': `${nameWidth + columns.length * cellWidth}px`,
  } as CSSProperties
  return (
    <div
      ref={frame}
      className={styles['frame']}
      style={sizes}
      role="grid"
      tabIndex={0}
      aria-label={t('grid.label')}
      aria-description={t('grid.keys')}
      aria-multiselectable
      aria-rowcount={operators.length + 2}
      aria-colcount={columns.length + 1}
      aria-activedescendant={`${id}${row}:${column}`}
      onScroll={view.onScroll}
      onClick={onClick}
      onKeyDown={onKeyDown}
    >
      <GridHead {...shared} picked={picked} active={{ row, column }} isHeadOpened={opened?.operator === ''} />
      <div role="rowgroup" className={styles['body']} style={{ height: operators.length * rowHeight }}>
        {withActive(view.rows, row).map((index) => (
          <GridRow
            key={operators[index]}
            {...shared}
            row={index}
            operator={operators[index] ?? ''}
            showsDurations={showsDurations}
            activeColumn={index === row ? column : -1}
            isOpened={opened?.operator === operators[index]}
          />
        ))}
      </div>
    </div>
  )
}
