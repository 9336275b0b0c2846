import { Link, useSearch } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { useSearchState, type Search } from '../../app/search.ts'
import { filterKeys, type CallFilter } from '../../calls/call-filter.ts'
import { CallList } from '../../calls/call-list.tsx'
import { CallTaskButton } from '../../calls/call-task-button.tsx'
import { Page, Stack } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { CallFilters } from './call-filters.tsx'
import { TaskStats } from './task-stats.tsx'
import styles from './tasks.module.css'

const uuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i

export function TasksPage() {
  const { t } = useTranslation('tasks')
  const search = useSearch({ strict: false }) as Search
  const [tab, setTab] = useSearchState<'calls' | 'stats'>('tab', 'calls')
  const filter: CallFilter = Object.fromEntries(
    filterKeys.flatMap((key) => (search[key] ? [[key, search[key]]] : [])),
  )
  const calls = () => (
    <Stack>
      <CallFilters filter={filter} />
      <CallList label={t('tab.calls')} filter={filter} empty={<NoCalls filter={filter} />} />
      <details className={styles['help']}>
        <summary>{t('help.title')}</summary>
        <Help />
      </details>
    </Stack>
  )
  const { name, queue, worker, age, since, until } = filter
  const scope = { name, queue, worker, age, since, until }
  const stats = () => (
    <Stack>
      <CallFilters filter={scope} isForStats />
      <TaskStats filter={scope} />
    </Stack>
  )
  return (
    <Page title={t('title')} actions={<CallTaskButton />}>
      <Tabs
        label={t('title')}
        value={tab === 'stats' ? tab : 'calls'}
        onChange={setTab}
        tabs={[
          { id: 'calls', title: t('tab.calls'), content: calls },
          { id: 'stats', title: t('tab.stats'), content: stats },
        ]}
      />
    </Page>
  )
}

function NoCalls({ filter }: { readonly filter: CallFilter }) {
  const { t } = useTranslation('tasks')
  const { search = '' } = filter
  if (Object.keys(filter).length === 0)
    return (
      <>
        <h2>{t('list.none')}</h2>
        <p>{t('list.noneHint')}</p>
      </>
    )
  return (
    <>
      {t('list.noMatch')}
      {/* The id may be that of a training, or of a call that only the result backend knows. */}
      {uuid.test(search) && (
        <Link to="/tasks/$task" params={{ task: search }}>
          {t('list.openId', { id: search })}
        </Link>
      )}
    </>
  )
}

function Help() {
  const { t } = useTranslation('tasks')
  const lines = [
    ['events', 'celery -A proj worker -E'],
    ['plugin', 'celeriac.history.install(app)'],
    ['broker', 'CELERIAC_TASK_BROKER_URL=redis://…'],
    ['sampling', "history: { sample: 'all' }"],
  ] as const
  return (
    <ul>
      {lines.map(([key, code]) => (
        <li key={key}>
          {t(`help.${key}`)} <code>{code}</code>
        </li>
      ))}
      <li>{t('help.runs')}</li>
    </ul>
  )
}
