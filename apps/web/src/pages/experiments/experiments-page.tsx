import type { QueryOf } from '@celeriac/client'
import type { ExperimentPageView } from '@celeriac/contracts/http'
import { Link, useSearch } from '@tanstack/react-router'
import { Download } from 'lucide-react'
import { useMemo, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useSearchChange, type Search } from '../../app/search.ts'
import { CompareButton } from '../../run/compare/compare-button.tsx'
import { useRunSelection } from '../../run/run-selection.ts'
import { Button } from '../../ui/button.tsx'
import { saveText } from '../../ui/copy-text.ts'
import { Note } from '../../ui/fault.tsx'
import { Checkbox } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import type { Sort } from '../../ui/table.tsx'
import { FilterText } from '../runs/filter-text.tsx'
import { RunFilters, useRunFilters } from '../runs/run-filters.tsx'
import { ColumnPicker } from './column-picker.tsx'
import { writeExperimentCsv } from './experiment-csv.ts'
import { chooseUsualColumns, listColumns, searchRuns, sortRuns } from './experiment-rows.ts'
import { ExperimentTable } from './experiment-table.tsx'
import styles from './experiments.module.css'

const rowsAtOnce = 100

export function ExperimentsPage() {
  const { t } = useTranslation('experiments')
  const filters = useRunFilters()
  const { cursor } = useSearch({ strict: false }) as Search
  const query = { ...filters.query, cursor } as QueryOf<'listExperiments'>
  const page = useRead(requests.listExperiments(query), { everyMs: 30_000 })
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
}

/** A column's name may contain a comma, which separates the columns in the address. */
const escapeId = (id: string): string => id.replaceAll(',', '%2C')

function Experiments({ page, selection, isFiltered, isStale }: ExperimentsProps) {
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
          isDisabled={runs.length === 0 || isStale}
          onPress={() => saveText('experiments.csv', writeExperimentCsv(runs, columns))}
        >
          {t('export')}
        </Button>
      </div>
      {unknown.length > 0 && <Note tone="warn">{t('search.unknown', { names: unknown.join(', ') })}</Note>}
      <Bounds page={page} isOlder={address['cursor'] !== undefined} />
      <ExperimentTable
        {...{ runs, most, sort, onSort, selection }}
        columns={shown}
        empty={t(isFiltered || page.items.length > 0 ? 'noneSuch' : 'none')}
      />
      {runs.length > most && (
        <Button onPress={() => setMost(most + rowsAtOnce)}>
          {t('more', { shown: most, all: runs.length })}
        </Button>
      )}
    </>
  )
}

/** Says which runs and operators the table leaves out. */
function Bounds({ page, isOlder }: { readonly page: ExperimentPageView; readonly isOlder: boolean }) {
  const { t } = useTranslation('experiments')
  const { instant } = useFormats()
  const { items, next_cursor: next } = page
  const [newest, oldest] = [items[0]?.created_at, items.at(-1)?.created_at]
  const at = (cursor: string | undefined) => ((kept: Search) => ({ ...kept, cursor })) as never
  return (
    <>
      {(next !== null || isOlder) && (
        <Note>
          {newest !== undefined &&
            oldest !== undefined &&
            t('bounds.runs', { count: items.length, from: instant(oldest), to: instant(newest) })}{' '}
          {isOlder && (
            <Link to="." search={at(undefined)}>
              {t('bounds.newest')}
            </Link>
          )}{' '}
          {next !== null && (
            <Link to="." search={at(next)}>
              {t('bounds.older')}
            </Link>
          )}
        </Note>
      )}
      {items.some((run) => run.operators_left_out !== undefined) && <Note>{t('bounds.operators')}</Note>}
    </>
  )
}
