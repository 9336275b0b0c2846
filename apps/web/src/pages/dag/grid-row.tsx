import type { CSSProperties } from 'react'
import { useTranslation } from 'react-i18next'
import { useFormats } from '../../ui/format.tsx'
import type { GridCell, GridModel } from './grid-model.ts'
import { shortDuration, type GridWords } from './grid-words.ts'
import styles from './grid.module.css'
import { StateSquare } from './state-square.tsx'

export interface GridPartProps {
  /** The prefix of the ids of cells. */
  readonly id: string
  readonly grid: GridModel
  readonly words: GridWords
  /** The indexes of the runs in view. */
  readonly columns: readonly number[]
  readonly openedRun: string | undefined
}

interface GridRowProps extends GridPartProps {
  readonly row: number
  readonly operator: string
  readonly showsDurations: boolean
  readonly activeColumn: number
  readonly isOpened: boolean
}

/** The attributes that place a cell, and by which the grid finds it. */
export const cellAt = (id: string, row: number, column: number, label: string) => ({
  id: `${id}${row}:${column}`,
  'aria-colindex': column + 2,
  'aria-label': label,
  title: label,
  'data-row': row,
  'data-column': column,
  style: { '--column': column } as CSSProperties,
})

export function GridRow(props: GridRowProps) {
  const { id, grid, words, columns, openedRun, row, operator, showsDurations, activeColumn, isOpened } = props
  const { t } = useTranslation('dags')
  const { duration } = useFormats()
  const { medianMs, longestMs } = grid.durationsOf(operator)
  const isRemoved = !grid.isInNewest(operator)
  const textOf = ({ items, durationMs, reuse }: GridCell): string | undefined => {
    if (showsDurations)
      return durationMs === null || reuse === 'left_out' ? undefined : shortDuration(durationMs)
    return items === undefined ? undefined : items < 100 ? String(items) : '99+'
  }
  return (
    <div
      role="row"
      aria-rowindex={row + 3}
      className={styles['row']}
      style={{ '--row': row } as CSSProperties}
      data-opened={isOpened || undefined}
    >
      <div
        role="rowheader"
        aria-colindex={1}
        className={styles['name']}
        data-removed={isRemoved || undefined}
      >
        <span className="ellipsis" title={operator}>
          {operator}
        </span>
        {isRemoved ? (
          <small title={t('grid.removedMeaning')}>{t('grid.removed')}</small>
        ) : (
          medianMs !== null && (
            <small title={t('grid.median', { duration: duration(medianMs) })}>
              {shortDuration(medianMs)}
            </small>
          )
        )}
      </div>
      {columns.map((column) => {
        const run = grid.runs[column]
        if (run === undefined) return null
        const cell = grid.cellOf(run, operator)
        return (
          <div
            key={run.id}
            role="gridcell"
            {...cellAt(id, row, column, words.describeCell(run, operator, cell))}
            className={styles['cell']}
            data-active={column === activeColumn || undefined}
            data-in-opened={run.id === openedRun || undefined}
            data-opened={(isOpened && run.id === openedRun) || undefined}
          >
            {cell !== null && (
              <StateSquare
                state={cell.state}
                reuse={cell.reuse}
                isRetried={cell.attempt !== undefined}
                isSuperseded={run.superseded_by !== undefined}
                share={(cell.durationMs ?? 0) / longestMs}
                text={textOf(cell)}
              />
            )}
          </div>
        )
      })}
    </div>
  )
}
