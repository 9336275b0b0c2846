import type { DagGridView } from '@celeriac/contracts/http'
import { runStates } from '@celeriac/core'
import { useSearch } from '@tanstack/react-router'
import { ChevronsLeft, RotateCw } from 'lucide-react'
import { useMemo, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNot } from '../../api/session.ts'
import { useSearchChange, type Search } from '../../app/search.ts'
import { BulkActions } from '../../bulk/bulk-actions.tsx'
import { BulkDialog } from '../../bulk/bulk-dialog.tsx'
import { Button } from '../../ui/button.tsx'
import { Checkbox, Select, TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { FilterBar } from '../../ui/page.tsx'
import styles from './dag.module.css'
import { DayField } from './day-field.tsx'
import { buildGrid, needsRerun } from './grid-model.ts'
import { GridPanel } from './grid-panel.tsx'
import { RunGrid, type GridPlace } from './run-grid.tsx'
import { Legend } from './state-square.tsx'
import type { useGrid } from './use-grid.ts'
import { ForEditors } from '../../app/teams.tsx'

interface RunsTabProps {
  readonly pages: readonly DagGridView[]
  readonly query: ReturnType<typeof useGrid>
}

const noFilter = { state: undefined, from: undefined, to: undefined, find: undefined }

export function RunsTab({ pages, query }: RunsTabProps) {
  const { t } = useTranslation(['dags', 'common'])
  const { zone } = useFormats()
  const whyNot = useWhyNot('editor')
  const search = useSearch({ strict: false }) as Search
  const change = useSearchChange()
  const grid = useMemo(() => buildGrid(pages), [pages])
  const wanted = search['find']?.trim().toLowerCase() ?? ''
  const operators = useMemo(
    () => grid.operators.filter((id) => id.toLowerCase().includes(wanted)),
    [grid, wanted],
  )
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set())
  const [rerunIds, setRerunIds] = useState<readonly string[] | null>(null)
  const opened =
    search['run'] === undefined ? null : { run: search['run'], operator: search['operator'] ?? '' }
  // The log keeps its attempt and line in the address, and they mean nothing for another cell.
  const open = (place: GridPlace | null): void =>
    change({ run: place?.run, operator: place?.operator || undefined, attempt: undefined, line: undefined })
  const failed = grid.runs.filter(needsRerun)
  const selected = grid.runs.filter(({ id }) => picked.has(id))
  const isFiltered = Object.keys(noFilter).some((name) => search[name] !== undefined)
  return (
    <div className={styles['runs']} data-has-panel={opened !== null || undefined}>
      <GridFilters search={search} onChange={change} />
      <div className={styles['tools']}>
        {query.hasNextPage && (
          <Button
            icon={ChevronsLeft}
            isDisabled={query.isFetchingNextPage}
            onPress={() => void query.fetchNextPage()}
          >
            {t(query.isFetchingNextPage ? 'common:loading' : 'grid.older')}
          </Button>
        )}
        <span role="status" className="muted">
          {query.isPlaceholderData
            ? t('common:loading')
            : selected.length > 0
              ? t('grid.selected', { count: selected.length })
              : t(query.hasNextPage ? 'grid.latest' : 'grid.count', { count: grid.runs.length })}
        </span>
        {isFiltered && (
          <Button look="quiet" onPress={() => change(noFilter)}>
            {t('filter.clear')}
          </Button>
        )}
        <span className="fill" />
        {grid.runs.length > 0 && (
          <Button
            look="quiet"
            onPress={() => setPicked(new Set(selected.length > 0 ? [] : grid.runs.map(({ id }) => id)))}
          >
            {t(selected.length > 0 ? 'grid.selectNone' : 'grid.selectAll')}
          </Button>
        )}
        {picked.size > 0 && (
          <ForEditors>
            <BulkActions runs={selected} onDone={() => setPicked(new Set())} />
          </ForEditors>
        )}
        {picked.size === 0 && failed.length > 0 && (
          <ForEditors>
            <Button icon={RotateCw} whyNot={whyNot} onPress={() => setRerunIds(failed.map(({ id }) => id))}>
              {t('grid.rerunFailed', { count: failed.length })}
            </Button>
          </ForEditors>
        )}
      </div>
      <div className={styles['beside']}>
        <div className={styles['history']} aria-busy={query.isPlaceholderData}>
          {grid.runs.length === 0 ? (
            <p className={styles['empty']}>{t(isFiltered ? 'grid.nothing' : 'grid.empty')}</p>
          ) : (
            <>
              <RunGrid
                {...{ grid, operators, opened, picked }}
                showsDurations={search['durations'] === 'true'}
                onOpen={open}
                onPick={setPicked}
              />
              {operators.length === 0 && <p className="muted">{t('grid.noOperator')}</p>}
              <div className={styles['foot']}>
                <Legend />
                <span className="hint">{t('common:times', { zone })}</span>
              </div>
            </>
          )}
        </div>
        {opened !== null && <GridPanel grid={grid} place={opened} onOpen={open} />}
      </div>
      {rerunIds !== null && <BulkDialog action="rerun" ids={rerunIds} onClose={() => setRerunIds(null)} />}
    </div>
  )
}

function GridFilters({
  search,
  onChange,
}: {
  readonly search: Search
  readonly onChange: (changes: Search) => void
}) {
  const { t } = useTranslation(['dags', 'common'])
  const text = (name: string) => ({
    value: search[name] ?? '',
    onChange: (value: string) => onChange({ [name]: value || undefined }),
  })
  const flag = (name: string) => ({
    isSelected: search[name] === 'true',
    onChange: (isOn: boolean) => onChange({ [name]: isOn ? 'true' : undefined }),
  })
  return (
    <div className={styles['filters']}>
      <FilterBar label={t('filter.label')}>
        <TextField label={t('filter.operator')} type="search" {...text('find')} />
        <Select<string>
          label={t('common:column.state')}
          value={runStates.find((state) => state === search['state']) ?? 'all'}
          choices={[
            { value: 'all', label: t('filter.anyState') },
            ...runStates.map((value) => ({ value, label: t(`common:state.${value}`) })),
          ]}
          onChange={(state) => onChange({ state: state === 'all' ? undefined : state })}
        />
        <DayField label={t('filter.from')} {...text('from')} />
        <DayField label={t('filter.to')} {...text('to')} />
        <span className={styles['switches']}>
          <Checkbox label={t('filter.durations')} {...flag('durations')} />
          <Checkbox label={t('filter.trials')} {...flag('trials')} />
        </span>
      </FilterBar>
    </div>
  )
}
