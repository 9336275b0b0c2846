import type { ScheduleView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { BrainCircuit, Database, Flower2, Network, Server } from 'lucide-react'
import { lazy, Suspense } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { preferences } from '../../app/preferences.ts'
import { useTeam } from '../../app/teams.tsx'
import { loadTexts } from '../../text/texts.ts'
import { Card, Page } from '../../ui/page.tsx'
import { Activity } from './activity.tsx'
import { Attention } from './attention.tsx'
import styles from './home.module.css'

const Results = lazy(async () => ({ default: (await import('./results.tsx')).Results }))
const TaskActivity = lazy(async () => {
  // The states of calls have texts that Home does not load.
  const [activity] = await Promise.all([
    import('./task-activity.tsx'),
    loadTexts(preferences.getState().language),
  ])
  return { default: activity.TaskActivity }
})

export function HomePage() {
  const { t } = useTranslation()
  const dags = useRead(requests.listDags({ limit: 1 }), { everyMs: 10_000 })
  const schedules = useRead(requests.listSchedules({ limit: 200, team: useTeam() }), { everyMs: 10_000 })
  const hasNoDags = dags.data?.items.length === 0
  const tasks = useHasTasks(schedules.data?.items ?? [], !hasNoDags)
  const isPending = dags.isPending || schedules.isPending || (hasNoDags && tasks === undefined)
  const hasOnlyTasks = hasNoDags && tasks === true
  const isEmpty = hasNoDags && tasks === false && schedules.data?.items.length === 0
  return (
    <Page title={t('nav.home')} actions={<Capacity />}>
      {isEmpty && <FirstSteps />}
      <Attention isQuiet={isEmpty || isPending} />
      <Suspense>{schedules.data?.items[0] && <Results schedules={schedules.data.items} />}</Suspense>
      <Suspense>{hasOnlyTasks && <TaskActivity schedules={schedules} />}</Suspense>
      {!isEmpty && !isPending && !hasOnlyTasks && <Activity schedules={schedules} />}
    </Page>
  )
}

/** Whether there is a call, a schedule of a task, or a worker on the task broker. Undefined while that is being read. */
function useHasTasks(schedules: readonly ScheduleView[], isOff: boolean): boolean | undefined {
  const calls = useRead(requests.listTaskCalls({ limit: 1 }), { everyMs: 10_000, isOff })
  const workers = useRead(requests.listWorkers({ limit: 20 }), { everyMs: 10_000, isOff })
  const hasCalls = calls.data?.items[0] !== undefined
  const hasWorkers = workers.data?.items.some(({ broker }) => broker === 'tasks') === true
  if (hasCalls || hasWorkers || schedules.some(({ target }) => 'task' in target)) return true
  // A failed read counts as an answer, because the history may be turned off.
  return calls.isFetched && workers.isFetched ? false : undefined
}

function Capacity() {
  const { t } = useTranslation('home')
  const { data, isError } = useRead(requests.listWorkers({ limit: 0 }), { everyMs: 10_000 })
  const summary = data?.summary
  if (isError || summary === undefined || summary.workers === 0) return null
  return (
    <Link to="/workers" className={styles['capacity'] ?? ''}>
      <Server size={15} aria-hidden />
      {t('capacity', { count: summary.workers, active: summary.active, slots: summary.concurrency })}
    </Link>
  )
}

const steps = [
  { to: '/datasets', name: 'data', icon: Database },
  { to: '/train', name: 'train', icon: BrainCircuit },
  { to: '/dags', name: 'dag', icon: Network },
  { to: '/examples', name: 'examples', icon: Flower2 },
] as const

function FirstSteps() {
  const { t } = useTranslation('home')
  return (
    <Card title={t('first.title')}>
      <ul className={styles['steps']}>
        {steps.map(({ to, name, icon: Icon }) => (
          <li key={name}>
            <Link to={to}>
              <Icon size={22} aria-hidden />
              <strong>{t(`first.${name}`)}</strong>
              <span>{t(`first.${name}Text`)}</span>
            </Link>
          </li>
        ))}
      </ul>
      <p>
        {t('first.celery')} <Link to="/tasks">{t('first.tasks')}</Link>
      </p>
      <p>
        {t('first.demo')} <code>celeriac demo</code>
      </p>
    </Card>
  )
}
