import type { RunSummaryView } from '@celeriac/contracts/http'
import { Link, useNavigate } from '@tanstack/react-router'
import { X } from 'lucide-react'
import { useId, useMemo, useState } from 'react'
import { ToggleButton, ToggleButtonGroup } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useSearchState } from '../../app/search.ts'
import { Button } from '../../ui/button.tsx'
import { Select } from '../../ui/fields.tsx'
import { stateLook } from '../../ui/state.tsx'
import styles from './runs.module.css'

/** Those that are being cancelled are found among the running ones. */
const states: readonly RunSummaryView['state'][] = ['queued', 'running', 'succeeded', 'failed', 'cancelled']
const hour = 3_600_000
const ages = { hour, day: 24 * hour, week: 7 * 24 * hour, month: 30 * 24 * hour } as const
type Age = keyof typeof ages | 'any'

/** What the list is narrowed to; all of it is in the address. */
export function useRunFilters() {
  const [state, setState] = useSearchState<string>('state', '')
  const [dag, setDag] = useSearchState<string>('dag', '')
  const [by, setBy] = useSearchState<string>('by', '')
  const [age, setAge] = useSearchState<Age>('age', 'any')
  const [parent] = useSearchState<string>('parent', '')
  // Ages are counted from when the list was opened: a limit that moves would begin the list anew each time.
  const [openedAt] = useState(Date.now)
  const query = useMemo(
    () => ({
      state: state === '' ? undefined : state.replace('running', 'running.cancelling').split('.'),
      dag,
      submitted_by: by,
      parent,
      from: age in ages ? new Date(openedAt - ages[age as keyof typeof ages]).toISOString() : undefined,
    }),
    [state, dag, by, parent, age, openedAt],
  )
  const isEmpty = state === '' && dag === '' && by === '' && parent === '' && age === 'any'
  return { state, setState, dag, setDag, by, setBy, age, setAge, parent, query, isEmpty }
}

export function RunFilters({ filters }: { readonly filters: ReturnType<typeof useRunFilters> }) {
  const { t } = useTranslation(['runs', 'common'])
  const navigate = useNavigate()
  const dags = useRead(requests.listDags({ limit: 200 }))
  const { state, setState, dag, setDag, by, setBy, age, setAge } = filters
  return (
    <div className={styles['filters']} role="search" aria-label={t('filter.label')}>
      <ToggleButtonGroup
        aria-label={t('column.state')}
        selectionMode="multiple"
        selectedKeys={state === '' ? [] : state.split('.')}
        onSelectionChange={(keys) => setState([...keys].join('.'))}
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
      <Exact
        label={t('filter.dag')}
        value={dag}
        onChange={setDag}
        known={dags.data?.items.map(({ name }) => name) ?? []}
      />
      <Exact label={t('filter.by')} value={by} onChange={setBy} known={[]} />
      <div className={styles['age']}>
        <Select<Age>
          label={t('filter.age')}
          isLabelHidden
          value={age}
          onChange={setAge}
          choices={(['any', 'hour', 'day', 'week', 'month'] as const).map((value) => ({
            value,
            label: t(`age.${value}`),
          }))}
        />
      </div>
      {filters.parent !== '' && (
        <Link to="/runs/$run" params={{ run: filters.parent }}>
          {t('filter.parent', { id: filters.parent.slice(0, 13) })}
        </Link>
      )}
      {!filters.isEmpty && (
        <Button icon={X} look="quiet" onPress={() => void navigate({ to: '/runs', search: {} })}>
          {t('common:action.clear')}
        </Button>
      )}
    </div>
  )
}

/** The server takes whole names: asked when one is chosen, or when the field is left. */
function Exact({
  label,
  value,
  onChange,
  known,
}: {
  readonly label: string
  readonly value: string
  readonly onChange: (value: string) => void
  readonly known: readonly string[]
}) {
  const list = useId()
  const [edit, setEdit] = useState({ of: value, text: value })
  const typed = edit.of === value ? edit.text : value
  return (
    <>
      <input
        type="search"
        className={styles['exact']}
        aria-label={label}
        placeholder={label}
        list={list}
        value={typed}
        onChange={({ target }) => {
          setEdit({ of: value, text: target.value })
          if (target.value === '' || known.includes(target.value)) onChange(target.value)
        }}
        onBlur={() => onChange(typed.trim())}
        onKeyDown={({ key }) => key === 'Enter' && onChange(typed.trim())}
      />
      <datalist id={list}>
        {known.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  )
}
