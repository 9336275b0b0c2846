import type { Page } from '@celeriac/client'
import type { RunSummaryView, ScheduleView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { CalendarClock } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { Took, useFormats, When } from '../../ui/format.tsx'
import { Loaded, type LoadedProps } from '../../ui/loaded.tsx'
import { Card } from '../../ui/page.tsx'
import { State } from '../../ui/state.tsx'
import styles from './home.module.css'
import { useTeam } from '../../app/teams.tsx'

export const maxRows = 6

export type Schedules = LoadedProps<Page<ScheduleView>>['from']

/** What runs now, what is due next, and the newest runs that have ended. */
export function Activity({ schedules }: { readonly schedules: Schedules }) {
  return (
    <div className={styles['columns']}>
      <Runs part="open" states={['running', 'queued', 'cancelling']} />
      <DueNext schedules={schedules} />
      <Runs part="ended" states={['succeeded', 'failed', 'cancelled']} />
    </div>
  )
}

interface RunsProps {
  readonly part: 'open' | 'ended'
  readonly states: RunSummaryView['state'][]
}

/** Backfill runs and replacements are created together, so only their due times tell them apart. */
const isDueEarlier = (run: RunSummaryView): run is RunSummaryView & { due_at: string } =>
  run.due_at !== undefined && Date.parse(run.created_at) - Date.parse(run.due_at) > 60_000

function Runs({ part, states }: RunsProps) {
  const { t } = useTranslation('home')
  const { short } = useFormats()
  const isOpen = part === 'open'
  const runs = useRead(requests.listRuns({ team: useTeam(), state: states, limit: maxRows }), {
    everyMs: 5_000,
  })
  const all = (
    <Link to="/runs" search={(isOpen ? { state: 'running.queued' } : {}) as never}>
      {t(`${part}.all`)}
    </Link>
  )
  return (
    <Card title={t(`${part}.title`)} actions={all}>
      <Loaded from={runs}>
        {({ items, next_cursor: more }) => (
          <>
            {items.length === 0 && <p className="muted">{t(`${part}.none`)}</p>}
            <ul className={styles['rows']}>
              {items.map((run) => (
                <li key={run.id}>
                  <State state={run.state} isShort />
                  <Link to="/runs/$run" params={{ run: run.id }} title={run.dag_name}>
                    {run.dag_name}
                    {run.is_draft === true && <span className="hint">{` · ${t('draftRun')}`}</span>}
                    {isDueEarlier(run) && (
                      <span className="hint">{` · ${t('dueAt', { at: short(run.due_at) })}`}</span>
                    )}
                  </Link>
                  <span>
                    {!isOpen && <When at={run.created_at} />}
                    {isOpen &&
                      (run.started_at === null ? t('open.queued') : <Took from={run.started_at} to={null} />)}
                  </span>
                </li>
              ))}
            </ul>
            {isOpen && more !== null && <p className="hint">{t('open.more', { count: maxRows })}</p>}
          </>
        )}
      </Loaded>
    </Card>
  )
}

export function DueNext({ schedules }: { readonly schedules: Schedules }) {
  const { t } = useTranslation('home')
  return (
    <Card title={t('due.title')} actions={<Link to="/schedules">{t('due.all')}</Link>}>
      <Loaded from={schedules}>
        {({ items, next_cursor: more }) => {
          const due = items
            .flatMap(({ name, enabled, next_due_at: at }) => (enabled && at !== null ? [{ name, at }] : []))
            .toSorted((a, b) => a.at.localeCompare(b.at))
          return (
            <>
              {due.length === 0 && <p className="muted">{t('due.none')}</p>}
              <ul className={styles['rows']}>
                {due.slice(0, maxRows).map(({ name, at }) => (
                  <li key={name}>
                    <CalendarClock size={15} aria-hidden />
                    <Link to="/schedules" search={{ schedule: name } as never} title={name}>
                      {name}
                    </Link>
                    <span>
                      <When at={at} />
                    </span>
                  </li>
                ))}
              </ul>
              {more !== null && <p className="hint">{t('due.cut', { count: items.length })}</p>}
            </>
          )
        }}
      </Loaded>
    </Card>
  )
}
