import { Link } from '@tanstack/react-router'
import { BrainCircuit, Database, Flower2, Network, Server } from 'lucide-react'
import { lazy, Suspense } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useTeam } from '../../app/teams.tsx'
import { Card, Page } from '../../ui/page.tsx'
import { Activity } from './activity.tsx'
import { Attention } from './attention.tsx'
import styles from './home.module.css'

const Results = lazy(async () => ({ default: (await import('./results.tsx')).Results }))

export function HomePage() {
  const { t } = useTranslation()
  const dags = useRead(requests.listDags({ limit: 1 }), { everyMs: 10_000 })
  const schedules = useRead(requests.listSchedules({ limit: 200, team: useTeam() }), { everyMs: 10_000 })
  const isEmpty = dags.data?.items.length === 0 && schedules.data?.items.length === 0
  const isPending = dags.isPending || schedules.isPending
  return (
    <Page title={t('nav.home')} actions={<Capacity />}>
      {isEmpty && <FirstSteps />}
      <Attention isQuiet={isEmpty || isPending} />
      <Suspense>{schedules.data?.items[0] && <Results schedules={schedules.data.items} />}</Suspense>
      {!isEmpty && !isPending && <Activity schedules={schedules} />}
    </Page>
  )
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
