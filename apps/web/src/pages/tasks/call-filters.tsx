import { FunnelX } from 'lucide-react'
import { useEffect, useEffectEvent, useState, type ReactNode } from 'react'
import { ToggleButton, ToggleButtonGroup } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useMay } from '../../api/session.ts'
import { useSearchChange } from '../../app/search.ts'
import { ages, filterKeys, isAge, resolveFilter, type CallFilter } from '../../calls/call-filter.ts'
import { callLook, callStates } from '../../calls/call-state.tsx'
import { SuggestField, useTaskQueues, type SuggestFieldProps } from '../../calls/suggest-field.tsx'
import { IconButton } from '../../ui/button.tsx'
import { Checkbox, Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { FilterBar } from '../../ui/page.tsx'
import styles from './tasks.module.css'
import { fromLocalText, toLocalText } from './zoned-time.ts'

export interface CallFiltersProps {
  readonly filter: CallFilter
  /** Statistics have no search and no states, and always cover a period. */
  readonly isForStats?: boolean
}

export function CallFilters({ filter, isForStats = false }: CallFiltersProps) {
  const { t } = useTranslation('tasks')
  const change = useSearchChange()
  const maySeeTags = useMay('editor')
  // Suggestions cost requests to the broker, so they wait until a field is used.
  const [suggests, setSuggests] = useState(false)
  const queues = useTaskQueues(!suggests).map(({ queue }) => queue)
  const workers = useRead(requests.listWorkers({ limit: 50, search: filter.worker }), {
    isOff: !suggests,
  }).data?.items.map(({ name }) => name)
  const field = (
    key: 'search' | 'name' | 'tag' | 'error_type' | 'queue' | 'worker',
    suggestions?: readonly string[],
  ) => (
    <div className={styles[key === 'search' ? 'search' : 'field']}>
      <DelayedField
        label={t(`filter.${key}`)}
        value={filter[key] ?? ''}
        onChange={(text) => change({ [key]: text.trim() || undefined })}
        suggestions={[...new Set(suggestions)]}
        input={{
          type: 'search',
          maxLength: 255,
          placeholder: t(key === 'search' ? 'filter.searchHint' : 'filter.any'),
          onFocus: () => suggestions && setSuggests(true),
        }}
      />
    </div>
  )
  return (
    <FilterBar label={t('filter.label')}>
      {!isForStats && field('search')}
      {(isForStats || filter.name !== undefined) && field('name')}
      {filter.error_type !== undefined && field('error_type')}
      {!isForStats && (maySeeTags || filter.tag !== undefined) && field('tag')}
      {field('queue', queues)}
      {field('worker', workers ?? [])}
      <Period filter={filter} unset={isForStats ? '24h' : 'any'}>
        <IconButton
          icon={FunnelX}
          label={t('filter.clear')}
          isDisabled={!Object.values(filter).some(Boolean)}
          onPress={() => change(Object.fromEntries(filterKeys.map((key) => [key, undefined])))}
        />
      </Period>
      {!isForStats && <States filter={filter} />}
    </FilterBar>
  )
}

function States({ filter }: { readonly filter: CallFilter }) {
  const { t } = useTranslation('tasks')
  const change = useSearchChange()
  return (
    <div className={styles['states']}>
      <ToggleButtonGroup
        aria-label={t('field.state')}
        selectionMode="multiple"
        selectedKeys={filter.state?.split(',') ?? []}
        onSelectionChange={(keys) => change({ state: [...keys].join(',') || undefined })}
        className={styles['chips'] ?? ''}
      >
        {callStates.map((state) => {
          const { icon: Icon, tone } = callLook[state]
          return (
            <ToggleButton key={state} id={state} className={styles['chip'] ?? ''} data-tone={tone}>
              <Icon size={14} aria-hidden />
              {t(`state.${state}`)}
            </ToggleButton>
          )
        })}
      </ToggleButtonGroup>
      {(filter.retried !== undefined || /failed|rejected|revoked/.test(filter.state ?? '')) && (
        <Checkbox
          label={t('filter.notRetried')}
          isSelected={filter.retried === 'false'}
          onChange={(isOn) => change({ retried: isOn ? 'false' : undefined })}
        />
      )}
    </div>
  )
}

interface PeriodProps {
  readonly filter: CallFilter
  readonly unset: 'any' | '24h'
  /** Ends the first row, before the fields of a custom period. */
  readonly children: ReactNode
}

function Period({ filter, unset, children }: PeriodProps) {
  const { t } = useTranslation('tasks')
  const { zone } = useFormats()
  const change = useSearchChange()
  const isCustom = filter.age === 'custom' || (filter.since ?? filter.until) !== undefined
  const period = isAge(filter.age) ? filter.age : isCustom ? 'custom' : unset
  const periods = [...(unset === 'any' ? ['any'] : []), ...Object.keys(ages), 'custom'] as (typeof period)[]
  const choose = (age: typeof period): void => {
    const since = resolveFilter({ age: isAge(period) ? period : '1h' }).since ?? ''
    const wholeMinute = `${since.slice(0, 16)}:00.000Z`
    change({
      age: age === 'any' ? undefined : age,
      since: age === 'custom' ? wholeMinute : undefined,
      until: undefined,
    })
  }
  return (
    <>
      <div className={styles['field']}>
        <Select
          label={t('filter.period')}
          value={period}
          onChange={choose}
          choices={periods.map((value) => ({ value, label: t(`period.${value}`) }))}
        />
      </div>
      {children}
      {period === 'custom' && (
        <div className={styles['range']}>
          {(['since', 'until'] as const).map((key) => (
            <DelayedField
              key={key}
              label={t(`filter.${key}`, { zone })}
              value={toLocalText(Date.parse(filter[key] ?? ''), zone)}
              onChange={(text) => change({ age: 'custom', [key]: fromLocalText(text, zone) })}
              suggestions={[]}
              input={{ type: 'datetime-local' }}
            />
          ))}
        </div>
      )}
    </>
  )
}

const typingMs = 400

/** Reports its text after a pause in typing, or on Enter, because each search can scan the whole history. */
function DelayedField({ value, onChange, input, ...rest }: SuggestFieldProps) {
  const [edit, setEdit] = useState({ of: value, text: value })
  if (edit.of !== value) setEdit({ of: value, text: edit.text.trim() === value ? edit.text : value })
  const report = useEffectEvent(onChange)
  useEffect(() => {
    if (edit.text.trim() === edit.of) return
    const timer = setTimeout(() => report(edit.text), typingMs)
    return () => clearTimeout(timer)
  }, [edit])
  return (
    <SuggestField
      {...rest}
      value={edit.text}
      onChange={(text) => setEdit({ of: value, text })}
      input={{ ...input, onKeyDown: ({ key }) => key === 'Enter' && onChange(edit.text) }}
    />
  )
}
