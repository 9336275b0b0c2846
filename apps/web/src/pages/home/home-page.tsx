import type { CallerView, ListedDagView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useSession } from '../../api/session.ts'
import { nameOfCaller } from '../../app/account-menu.tsx'
import { RunTable } from '../../run/run-table.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card, Page } from '../../ui/page.tsx'
import { DagList } from './dag-list.tsx'
import { FirstSteps } from './first-steps.tsx'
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
