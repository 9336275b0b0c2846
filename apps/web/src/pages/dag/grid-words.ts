import type { GridRunView } from '@celeriac/contracts/http'
import { operatorTaskStates } from '@celeriac/core'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { useFormats } from '../../ui/format.tsx'
import type { GridCell } from './grid-model.ts'
import { labelVersion } from '../../run/version-label.ts'

/** Says in words all that a run or a cell shows by colour and sign, for tooltips and screen readers. */
export function useGridWords() {
  const { t } = useTranslation(['dags', 'common'])
  const { instant, duration } = useFormats()
  return useMemo(() => {
    const join = (...parts: readonly (string | false | undefined)[]): string =>
      parts.filter(Boolean).join(' · ')
    // Formatting is the slowest part of drawing a cell, and a column has one time.
    const times = new Map<string, string>()
    const timeOf = ({ at }: GridRunView): string => times.get(at) ?? times.set(at, instant(at)).get(at) ?? ''
    const states = new Map(operatorTaskStates.map((state) => [state, t(`common:state.${state}`)]))
    const marksOf = (run: GridRunView): string[] =>
      [
        run.is_draft && t('marks.trial'),
        run.is_partial && t('marks.partial'),
        run.superseded_by !== undefined && t('marks.superseded'),
      ].filter((mark) => typeof mark === 'string')
    return {
      timeOf,
      marksOf,
      describeRun: (run: GridRunView): string =>
        join(
          timeOf(run),
          t(`common:state.${run.state}`),
          run.duration_ms !== null && duration(run.duration_ms),
          labelVersion(run.dag_version),
          t(`trigger.${run.trigger}`),
          ...marksOf(run),
        ),
      describeCell: (run: GridRunView, operator: string, cell: GridCell | null): string =>
        cell === null
          ? join(operator, timeOf(run), t('marks.absent', { version: run.dag_version }))
          : join(
              operator,
              timeOf(run),
              states.get(cell.state),
              cell.durationMs !== null && duration(cell.durationMs),
              cell.attempt !== undefined && t('marks.attempt', { attempt: cell.attempt }),
              (cell.reuse === 'hit' || cell.reuse === 'taken' || cell.reuse === 'left_out') &&
                t(`marks.${cell.reuse}`),
              cell.items !== undefined && t('marks.items', { count: cell.items }),
              Boolean(cell.failed_items) && t('marks.failedItems', { count: cell.failed_items ?? 0 }),
            ),
    }
  }, [t, instant, duration])
}

export type GridWords = ReturnType<typeof useGridWords>

/** At most five characters, to fit into a cell. */
export function shortDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)}ms`
  const [size, unit] = ms < 60_000 ? [1_000, 's'] : ms < 3_600_000 ? [60_000, 'm'] : [3_600_000, 'h']
  return `${(ms / size).toFixed(ms < 9.95 * size ? 1 : 0)}${unit}`
}
