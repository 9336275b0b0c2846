import type { CallerView, ListedDagView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { BrainCircuit, Database, Flower2, Network } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useSession } from '../../api/session.ts'
import { nameOfCaller } from '../../app/account-menu.tsx'
import { RunTable } from '../../run/run-table.tsx'
import { Note } from '../../ui/fault.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card, Page } from '../../ui/page.tsx'
import { DagList } from './dag-list.tsx'
import { Fleet } from './fleet.tsx'
import styles from './home.module.css'

export function HomePage() {
  const { t } = useTranslation(['runs', 'common'])
  const caller = useSession().data?.caller
  const dags = useRead(requests.listDags({ limit: 20 }), { everyMs: 10_000 })
  return (
    <Page title={t('common:nav.home')}>
      <Loaded from={dags}>
        {({ items }) =>
          items.length === 0 ? (
            <FirstSteps />
          ) : (
            <>
              <Fleet />
              <PendingApprovals />
              <UnderWay />
              <div className={styles['columns']}>
                <FailedLately />
                {caller !== null && caller !== undefined && <OwnDags dags={items} caller={caller} />}
              </div>
            </>
          )
        }
      </Loaded>
    </Page>
  )
}

function PendingApprovals() {
  const { t } = useTranslation('runs')
  const { data } = useRead(requests.listApprovals({ limit: 1 }), { everyMs: 5_000 })
  if (data === undefined || data.items.length === 0) return null
  return (
    <Note tone="wait">
      <Link to="/approvals">{t('approval.pending')}</Link>
    </Note>
  )
}

function UnderWay() {
  const { t } = useTranslation('runs')
  const open = useRead(
    requests.listRuns({ state: ['running', 'queued', 'cancelling'], limit: 10, counts: true }),
    { everyMs: 3_000 },
  )
  return (
    <Card
      title={t('home.underWay')}
      actions={
        <Link to="/runs" search={{ state: 'running.queued' } as never}>
          {t('home.all')}
        </Link>
      }
    >
      <Loaded from={open}>
        {({ items }) => <RunTable label={t('home.underWay')} runs={items} empty={t('home.idle')} />}
      </Loaded>
    </Card>
  )
}

function FailedLately() {
  const { t } = useTranslation('runs')
  const failed = useRead(requests.listRuns({ state: 'failed', limit: 6, counts: true }), { everyMs: 5_000 })
  return (
    <Card
      title={t('home.failed')}
      actions={
        <Link to="/runs" search={{ state: 'failed' } as never}>
          {t('home.all')}
        </Link>
      }
    >
      <Loaded from={failed}>
        {({ items }) => (
          <RunTable label={t('home.failed')} runs={items} empty={t('home.noneFailed')} isShort />
        )}
      </Loaded>
    </Card>
  )
}

/** Those that the person ran last; of somebody who is new, the newest ones. */
function OwnDags({ dags, caller }: { readonly dags: readonly ListedDagView[]; readonly caller: CallerView }) {
  const { t } = useTranslation('runs')
  const own = useRead(requests.listRuns({ submitted_by: nameOfCaller(caller), limit: 50 }))
  const names = [...new Set(own.data?.items.map(({ dag_name: name }) => name))]
  const mine = names.flatMap((name) => dags.find((dag) => dag.name === name) ?? [])
  return (
    <Card
      title={t(mine.length === 0 ? 'home.newDags' : 'home.ownDags')}
      actions={<Link to="/dags">{t('home.all')}</Link>}
    >
      <DagList dags={(mine.length === 0 ? dags : mine).slice(0, 8)} />
    </Card>
  )
}

const steps = [
  { to: '/datasets', name: 'data', icon: Database },
  { to: '/train', name: 'train', icon: BrainCircuit },
  { to: '/dags', name: 'dag', icon: Network },
  { to: '/iris', name: 'iris', icon: Flower2 },
] as const

/** For an installation in which nothing has been made yet. */
function FirstSteps() {
  const { t } = useTranslation('runs')
  return (
    <>
      <p>{t('first.intro')}</p>
      <ol className={styles['steps']}>
        {steps.map(({ to, name, icon: Icon }) => (
          <li key={name}>
            <Link to={to}>
              <Icon size={22} aria-hidden />
              <strong>{t(`first.${name}`)}</strong>
              <span>{t(`first.${name}Text`)}</span>
            </Link>
          </li>
        ))}
      </ol>
      <p>
        {t('first.demo')} <code>celeriac demo</code>
      </p>
    </>
  )
}
