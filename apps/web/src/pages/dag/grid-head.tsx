import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { useFormats } from '../../ui/format.tsx'
import { stateLook } from '../../ui/state.tsx'
import { joinBands, labelTimes, type Band } from './grid-model.ts'
import { cellAt, type GridPartProps } from './grid-row.tsx'
import styles from './grid.module.css'
import { StateSquare } from './state-square.tsx'
import { labelVersion } from '../../run/version-label.ts'

/** The rows of the head come before the first operator, which is row 0. */
export const headRow = -2
export const pickRow = -1

interface GridHeadProps extends GridPartProps {
  readonly picked: ReadonlySet<string>
  readonly active: { readonly row: number; readonly column: number }
  readonly isHeadOpened: boolean
}

/** For each run: its version, a bar for its duration, its state, its due time and a checkbox. */
export function GridHead({
  id,
  grid,
  words,
  columns,
  openedRun,
  picked,
  active,
  isHeadOpened,
}: GridHeadProps) {
  const { t, i18n } = useTranslation('dags')
  const { zone, duration } = useFormats()
  const { runs } = grid
  const times = useMemo(() => labelTimes(runs, i18n.language, zone), [runs, i18n.language, zone])
  const versions = useMemo(() => joinBands(runs.map((run) => labelVersion(run.dag_version))), [runs])
  const longestMs = Math.max(1, ...runs.map((run) => run.duration_ms ?? 0))
  const shown = columns.flatMap((column) =>
    runs[column] === undefined ? [] : [[column, runs[column]] as const],
  )
  const isActive = (row: number, column: number) =>
    (active.row === row && active.column === column) || undefined
  return (
    <div role="rowgroup" className={styles['head']}>
      <Bands bands={versions} kind="versions" />
      <Bands bands={times.bands} kind="times" />
      <div role="row" aria-rowindex={1} className={styles['runs']}>
        <div role="columnheader" aria-colindex={1} className={styles['scale']}>
          <small>{duration(longestMs)}</small>
          <span>{t('grid.run')}</span>
        </div>
        {shown.map(([column, run]) => (
          <div
            key={run.id}
            role="columnheader"
            {...cellAt(id, headRow, column, words.describeRun(run))}
            className={styles['run']}
            data-active={isActive(headRow, column)}
            data-in-opened={run.id === openedRun || undefined}
            data-opened={(isHeadOpened && run.id === openedRun) || undefined}
          >
            <span
              className={styles['bar']}
              data-tone={run.superseded_by === undefined ? stateLook[run.state].tone : 'idle'}
              style={{ height: Math.max(2, (44 * (run.duration_ms ?? 0)) / longestMs) }}
            />
            <StateSquare
              state={run.state}
              isSuperseded={run.superseded_by !== undefined}
              kind={run.is_draft ? 'trial' : run.is_partial ? 'partial' : undefined}
            />
            <small>{times.ticks[column]}</small>
          </div>
        ))}
      </div>
      <div role="row" aria-rowindex={2} className={styles['picks']}>
        <div role="rowheader" aria-colindex={1} className={styles['name']}>
          <span className="hint">{t('grid.select')}</span>
        </div>
        {shown.map(([column, run]) => (
          <div
            key={run.id}
            role="gridcell"
            {...cellAt(id, pickRow, column, t('grid.selectRun', { time: words.timeOf(run) }))}
            aria-selected={picked.has(run.id)}
            className={styles['pick']}
            data-active={isActive(pickRow, column)}
            data-in-opened={run.id === openedRun || undefined}
          />
        ))}
      </div>
    </div>
  )
}

/** Hidden from screen readers, because the name of each run has the same facts. */
const Bands = ({ bands, kind }: { readonly bands: readonly Band[]; readonly kind: 'versions' | 'times' }) => (
  <div className={styles['bands']} data-kind={kind} aria-hidden>
    {bands.map(({ label, start, length }) => (
      <div key={start} title={label} style={{ width: `calc(${length} * var(--cell-width))` }}>
        <span>{label}</span>
      </div>
    ))}
  </div>
)
