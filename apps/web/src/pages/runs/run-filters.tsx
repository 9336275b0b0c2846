import type { RunSummaryView } from '@celeriac/contracts/http'
import { isRunTag, parseInstant } from '@celeriac/core'
import { Link, useNavigate, useSearch } from '@tanstack/react-router'
import { X } from 'lucide-react'
import { useMemo, useState } from 'react'
import { ToggleButton, ToggleButtonGroup } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useSearchChange, type Search } from '../../app/search.ts'
import { splitTags } from '../../run/annotations/tags-field.tsx'
import { Button } from '../../ui/button.tsx'
import { Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { FilterBar } from '../../ui/page.tsx'
import { stateLook } from '../../ui/state.tsx'
import { FilterText } from './filter-text.tsx'
import styles from './runs.module.css'

/** Those that are being cancelled are found among the running ones. */
const states: readonly RunSummaryView['state'][] = ['queued', 'running', 'succeeded', 'failed', 'cancelled']
const hour = 3_600_000
const ages = { hour, day: 24 * hour, week: 7 * 24 * hour, month: 30 * 24 * hour } as const

function toIso(text: string, zone: string): string | undefined {
  const instant = parseInstant(text, zone)
  return instant === null ? undefined : new Date(instant).toISOString()
}

/** The filters that the lists of runs and of experiments share. All of them are in the address. */
export function useRunFilters() {
  const search = useSearch({ strict: false }) as Search
  const { state = '', dag = '', by = '', tag = '', age = 'any', from = '', until = '', parent = '' } = search
  const { zone } = useFormats()
  // Ages are counted from when the list was opened: a limit that moves would begin the list anew each time.
  const [openedAt] = useState(Date.now)
  const query = useMemo(
    () => ({
      state: state === '' ? undefined : state.replace('running', 'running.cancelling').split('.'),
      dag_search: dag,
      submitted_by: by,
      tag: splitTags(tag).length === 0 ? undefined : splitTags(tag),
      from: Object.hasOwn(ages, age)
        ? new Date(openedAt - ages[age as keyof typeof ages]).toISOString()
        : toIso(from, zone),
      until: toIso(until, zone),
    }),
    [state, dag, by, tag, age, from, until, zone, openedAt],
  )
  const isEmpty = [state, dag, by, tag, from, until, parent].every((text) => text === '') && age === 'any'
  return { state, dag, by, tag, age, from, until, parent, query, isEmpty }
}

export function RunFilters({ filters }: { readonly filters: ReturnType<typeof useRunFilters> }) {
  const { t } = useTranslation(['runs', 'common'])
  const navigate = useNavigate()
  const changeSearch = useSearchChange()
  const dags = useRead(requests.listDags({ limit: 200 }))
  const { state, dag, by, tag, from, until, parent } = filters
  const age = from !== '' || until !== '' ? 'between' : filters.age
  const set = (name: string) => (value: string) =>
    changeSearch({ [name]: value || undefined, cursor: undefined })
  return (
    <FilterBar label={t('filter.label')}>
      <ToggleButtonGroup
        aria-label={t('column.state')}
        selectionMode="multiple"
        selectedKeys={state === '' ? [] : state.split('.')}
        onSelectionChange={(keys) => set('state')([...keys].join('.'))}
        className={styles['states'] ?? ''}
      >
        {states.map((each) => {
          const { icon: Icon, tone } = stateLook[each]
          return (
            <ToggleButton key={each} id={each} className={styles['state'] ?? ''} data-tone={tone}>
              <Icon size={14} aria-hidden />
              {t(`common:state.${each}`)}
            </ToggleButton>
          )
        })}
      </ToggleButtonGroup>
      <FilterText
        label={t('filter.dag')}
        value={dag}
        onChange={set('dag')}
        suggestions={dags.data?.items.map(({ name }) => name) ?? []}
      />
      <FilterText
        label={t('filter.tag')}
        value={tag}
        onChange={set('tag')}
        isValid={(text) => splitTags(text).every(isRunTag)}
      />
      <FilterText label={t('filter.by')} value={by} onChange={set('by')} />
      <div className={styles['age']}>
        <Select
          label={t('filter.age')}
          isLabelHidden
          value={age}
          onChange={(next) =>
            changeSearch({
              age: next === 'any' ? undefined : next,
              from: undefined,
              until: undefined,
              cursor: undefined,
            })
          }
          choices={(['any', 'hour', 'day', 'week', 'month', 'between'] as const).map((value) => ({
            value,
            label: t(`age.${value}`),
          }))}
        />
      </div>
      {age === 'between' &&
        (['from', 'until'] as const).map((end) => (
          <label key={end} className={styles['time']}>
            {t(`filter.${end}`)}
            <input
              type="datetime-local"
              className="text-box"
              defaultValue={filters[end]}
              onChange={({ target }) => set(end)(target.value)}
            />
          </label>
        ))}
      {parent !== '' && (
        <Link to="/runs/$run" params={{ run: parent }}>
          {t('filter.parent', { id: parent.slice(0, 13) })}
        </Link>
      )}
      {!filters.isEmpty && (
        <Button icon={X} look="quiet" onPress={() => void navigate({ to: '.', search: {} })}>
          {t('common:action.clear')}
        </Button>
      )}
    </FilterBar>
  )
}
