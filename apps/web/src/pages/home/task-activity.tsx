import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { CallState } from '../../calls/call-state.tsx'
import { When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card } from '../../ui/page.tsx'
import { DueNext, maxRows, type Schedules } from './activity.tsx'
import styles from './home.module.css'

/** Home of an installation that has tasks and no DAG. */
export function TaskActivity({ schedules }: { readonly schedules: Schedules }) {
  const { t } = useTranslation('home')
  const calls = useRead(requests.listTaskCalls({ limit: maxRows }), { everyMs: 5_000 })
  return (
    <div className={styles['columns']}>
      <Card title={t('calls.title')} actions={<Link to="/tasks">{t('calls.all')}</Link>}>
        <Loaded from={calls}>
          {({ items }) => (
            <>
              {items.length === 0 && <p className="muted">{t('calls.none')}</p>}
              <ul className={styles['rows']}>
                {items.map((call) => (
                  <li key={call.id}>
                    <CallState state={call.state} />
                    <Link to="/tasks/$task" params={{ task: call.id }}>
                      {call.name ?? call.id}
                    </Link>
                    <span>
                      <When at={call.changed_at} />
                    </span>
                  </li>
                ))}
              </ul>
            </>
          )}
        </Loaded>
      </Card>
      <DueNext schedules={schedules} />
    </div>
  )
}
