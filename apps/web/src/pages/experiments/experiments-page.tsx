import type { QueryOf } from '@celeriac/client'
import type { ExperimentPageView } from '@celeriac/contracts/http'
import { groupByLabel } from '@celeriac/core'
import { useSearch } from '@tanstack/react-router'
import { Download } from 'lucide-react'
import { useMemo, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useSearchChange, type Search } from '../../app/search.ts'
import { CompareButton } from '../../run/compare/compare-button.tsx'
import { useRunSelection } from '../../run/run-selection.ts'
import { Button } from '../../ui/button.tsx'
import { saveText } from '../../ui/copy-text.ts'
import { Note } from '../../ui/fault.tsx'
import { Checkbox } from '../../ui/fields.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import type { Sort } from '../../ui/table.tsx'
import { FilterText } from '../runs/filter-text.tsx'
import { RunFilters, useRunFilters } from '../runs/run-filters.tsx'
import { ColumnPicker } from './column-picker.tsx'
import { writeExperimentCsv } from './experiment-csv.ts'
import { chooseUsualColumns, listColumns, readLabel, searchRuns, sortRuns } from './experiment-rows.ts'
import { ExperimentTable } from './experiment-table.tsx'
import styles from './experiments.module.css'
import { useExperiments } from './use-experiments.ts'

const rowsAtOnce = 100

export function ExperimentsPage() {
  const { t } = useTranslation('experiments')
  const filters = useRunFilters()
  const page = useExperiments(filters.query as QueryOf<'listExperiments'>)
  const selection = useRunSelection(page.data?.items ?? [])
  return (
    <Page title={t('title')} actions={<CompareButton runs={selection.runs} />}>
      <RunFilters filters={filters} />
      <Loaded from={page}>
        {(loaded) => (
          <Experiments
            page={loaded}
            selection={selection}
            isFiltered={!filters.isEmpty}
            loadRest={page.loadRest}
            isStale={page.isPlaceholderData}
          />
        )}
      </Loaded>
    </Page>
  )
}

interface ExperimentsProps {
  readonly page: ExperimentPageView
  readonly selection: ReturnType<typeof useRunSelection>
  readonly isFiltered: boolean
  /** The page belongs to the previous filters. */
  readonly isStale: boolean
  readonly loadRest: (() => void) | null
}

/** A column's name may contain a comma, which separates the columns in the address. */
const escapeId = (id: string): string => id.replaceAll(',', '%2C')

function Experiments({ page, selection, isFiltered, isStale, loadRest }: ExperimentsProps) {
  const { t } = useTranslation(['experiments', 'common'])
  const address = useSearch({ strict: false }) as Search
  const { q: search = '', sort: order = '-created', trials } = address
  const change = useSearchChange()
  const [most, setMost] = useState(rowsAtOnce)
  const columns = useMemo(() => listColumns(page), [page])
  const usual = useMemo(() => chooseUsualColumns(columns, page.items), [columns, page])
  const sort = { key: order.replace(/^-/, ''), isDescending: order.startsWith('-') }
  const chosen = address['columns']?.split(',')
  const shown = columns.filter(
    (column) => column.id === sort.key || (chosen?.includes(escapeId(column.id)) ?? usual.includes(column)),
  )
  const candidates = page.items.filter((run) => trials !== 'hide' || run.is_draft !== true)
  const { found, unknown } = searchRuns(candidates, columns, search)
  const runs = sortRuns(found, columns, sort)
  const sortedBy = columns.find(({ id }) => id === sort.key)
  const drawn = groupByLabel(runs, (run) => readLabel(run, sortedBy)).flatMap((group) => group.slice(0, most))
  const onSort = ({ key, isDescending }: Sort): void => {
    const isLowestBest = key !== sort.key && columns.find(({ id }) => id === key)?.better === 'lower'
    change({ sort: isDescending && !isLowestBest ? `-${key}` : key })
  }
  return (
    <>
      <div className={styles['tools']}>
        <FilterText
          isWide
          label={t('search.label')}
          placeholder={t('search.placeholder')}
          value={search}
          onChange={(text) => change({ q: text || undefined })}
        />
        <Checkbox
          label={t('hideTrials')}
          isSelected={trials === 'hide'}
          onChange={(isHidden) => change({ trials: isHidden ? 'hide' : undefined })}
        />
        <span role="status" className="hint">
          {isStale ? t('common:loading') : t('count', { count: runs.length })}
        </span>
        <ColumnPicker
          columns={columns}
          shown={shown}
          onChange={(next) =>
            change({
              columns: next === null ? undefined : next.map(({ id }) => escapeId(id)).join(',') || ',',
              ...(next?.length === shown.length - 1 &&
                shown.some((column) => column.id === sort.key && !next.includes(column)) && {
                  sort: undefined,
                }),
            })
          }
        />
        <Button
          icon={Download}
          isDisabled={runs.length === 0 || isStale || page.next_cursor !== null}
          onPress={() => saveText('experiments.csv', writeExperimentCsv(runs, columns))}
        >
          {t('export')}
        </Button>
      </div>
      {unknown.length > 0 && <Note tone="warn">{t('search.unknown', { names: unknown.join(', ') })}</Note>}
      <Bounds page={page} loadRest={loadRest} />
      <ExperimentTable
        {...{ runs, drawn, sort, onSort, selection }}
        columns={shown}
        isComplete={page.next_cursor === null}
        empty={t(isFiltered || page.items.length > 0 ? 'noneSuch' : 'none')}
      />
      {runs.length > drawn.length && (
        <Button onPress={() => setMost(most + rowsAtOnce)}>
          {t('more', { shown: drawn.length, all: runs.length })}
        </Button>
      )}
    </>
  )
}

/** Says which runs and operators the table leaves out. */
function Bounds({
  page: { items, next_cursor: next },
  loadRest,
}: Pick<ExperimentsProps, 'page' | 'loadRest'>) {
  const { t } = useTranslation(['experiments', 'common'])
  return (
    <>
      {next !== null && (
        <Note>
          {t('bounds.runs', { count: items.length })}{' '}
          {loadRest === null ? t('common:loading') : <Button onPress={loadRest}>{t('bounds.rest')}</Button>}
        </Note>
      )}
      {items.some((run) => run.operators_left_out !== undefined) && <Note>{t('bounds.operators')}</Note>}
    </>
  )
}
