import { Link, useNavigate } from '@tanstack/react-router'
import { FolderOpen, Pencil, Play, Plus } from 'lucide-react'
import { useRef } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { nameOfCaller } from '../../app/account-menu.tsx'
import { useSession, useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { Button, IconButton } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { Page } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { openAsNew } from '../../canvas/drafts.ts'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { Tag } from '../../learn/tag.tsx'
import { isPaused } from '../dag/dag-schedules.tsx'
import { NextDue, ScheduleWhen } from '../schedules/schedule-events.tsx'
import styles from './dags.module.css'
import { RecentRuns } from './recent-runs.tsx'

/** All DAGs by their newest version. */
export function DagsPage() {
  const { t } = useTranslation('dags')
  const { t: common } = useTranslation()
  const navigate = useNavigate()
  const whyNot = useWhyNot('editor')
  const caller = useSession().data?.caller
  const [search, setSearch] = useSearchState<string>('search', '')
  const dags = usePages(requests.listDags({ search: search.trim(), recent: 10 }), { everyMs: 5_000 })
  const run = useStartRun()
  const file = useRef<HTMLInputElement>(null)
  const openFile = async (given: File): Promise<void> => {
    await openAsNew(caller === null || caller === undefined ? '' : nameOfCaller(caller), await given.text())
    await navigate({ to: '/dags/$dag', params: { dag: 'new' } })
  }
  return (
    <Page
      title={common('nav.dags')}
      actions={
        <>
          <input
            ref={file}
            type="file"
            accept=".yaml,.yml,.json,text/yaml"
            hidden
            aria-label={t('openFile')}
            onChange={({ target }) => {
              const [given] = target.files ?? []
              if (given !== undefined) void openFile(given)
            }}
          />
          <Button icon={FolderOpen} whyNot={whyNot} onPress={() => file.current?.click()}>
            {t('openFile')}
          </Button>
          <Button
            look="main"
            icon={Plus}
            whyNot={whyNot}
            onPress={() => void navigate({ to: '/dags/$dag', params: { dag: 'new' } })}
          >
            {t('new')}
          </Button>
        </>
      }
    >
      <div className={styles['search']}>
        <TextField label={t('search')} type="search" value={search} onChange={setSearch} />
      </div>
      <Fault error={run.error} />
      <Loaded from={dags}>
        {() => (
          <Table
            label={common('nav.dags')}
            rows={dags.items}
            keyOf={({ id }) => id}
            empty={search === '' ? t('empty') : t('nothing')}
            columns={[
              {
                title: common('column.name'),
                cell: ({ id, name, version, schedules = [] }) => (
                  <>
                    <Link to="/dags/$dag/runs" params={{ dag: id }} className={styles['name'] ?? ''}>
                      {name}
                    </Link>
                    <span className="hint">v{version}</span>{' '}
                    {isPaused(schedules) && <Tag tone="warn">{t('paused')}</Tag>}
                  </>
                ),
              },
              { title: t('recent'), cell: ({ recent_runs: runs = [] }) => <RecentRuns runs={runs} /> },
              {
                title: t('lastRun'),
                isOptional: true,
                cell: ({ recent_runs: runs }) => <When at={runs?.[0]?.at} />,
              },
              {
                title: t('schedule'),
                isOptional: true,
                cell: ({ schedules = [] }) =>
                  schedules.length === 0
                    ? '–'
                    : schedules.map(({ name, when }) => (
                        <div key={name}>
                          <ScheduleWhen when={when} />
                        </div>
                      )),
              },
              {
                title: t('nextRun'),
                isOptional: true,
                cell: ({ schedules = [] }) =>
                  schedules.length === 0
                    ? '–'
                    : schedules.map((schedule) => (
                        <div key={schedule.name}>
                          <NextDue schedule={schedule} />{' '}
                          {schedule.failure !== undefined && <Tag tone="bad">{t('firingFailed')}</Tag>}
                        </div>
                      )),
              },
              {
                title: <span className="unseen">{common('column.actions')}</span>,
                cell: ({ id, name, version }) => (
                  <span className={styles['actions']}>
                    <Link
                      to="/dags/$dag"
                      params={{ dag: id }}
                      className={styles['edit'] ?? ''}
                      aria-label={t('editOne', { name })}
                      title={t('editOne', { name })}
                    >
                      <Pencil size={17} aria-hidden />
                    </Link>
                    <IconButton
                      icon={Play}
                      label={t('runOne', { name })}
                      whyNot={whyNot}
                      isDisabled={run.isPending}
                      onPress={() => run.start({ dag: id, version })}
                    />
                  </span>
                ),
              },
            ]}
          />
        )}
      </Loaded>
      <More of={dags} />
      {run.dialog}
    </Page>
  )
}
