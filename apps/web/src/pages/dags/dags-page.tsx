import { useMutation } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { FolderOpen, Pencil, Play, Plus } from 'lucide-react'
import { useRef } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { nameOfCaller } from '../../app/account-menu.tsx'
import { useSession, useWhyNot, useWhyNotInTeam } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { Button, IconButton } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Checkbox, TextField } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { Page } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { openAsNew } from '../../canvas/drafts.ts'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { Tag } from '../../ui/tag.tsx'
import { DagLabels } from '../dag/dag-labels.tsx'
import { isPaused } from '../dag/dag-schedules.tsx'
import { NextDue, ScheduleWhen } from '../schedules/schedule-events.tsx'
import styles from './dags.module.css'
import { DraftList } from './draft-list.tsx'
import { RecentRuns } from './recent-runs.tsx'
import { ForEditors, teamColumn, useTeam } from '../../app/teams.tsx'

/** All DAGs by their newest version. */
export function DagsPage() {
  const { t } = useTranslation('dags')
  const { t: common } = useTranslation()
  const navigate = useNavigate()
  const whyNot = useWhyNot('editor')
  const caller = useSession().data?.caller
  const [search, setSearch] = useSearchState<string>('search', '')
  const [tag, setTag] = useSearchState<string>('tag', '')
  const [owner, setOwner] = useSearchState<string>('owner', '')
  const [archived, setArchived] = useSearchState<string>('archived', '')
  const isArchive = archived === 'true'
  const dags = usePages(
    requests.listDags({
      team: useTeam(),
      search: search.trim(),
      tag: tag.trim(),
      owner: owner.trim(),
      archived: isArchive || undefined,
      recent: 10,
    }),
    { everyMs: 5_000 },
  )
  const whyNotRun = useWhyNotInTeam('editor', undefined)
  const run = useStartRun()
  const file = useRef<HTMLInputElement>(null)
  const user = caller === null || caller === undefined ? '' : nameOfCaller(caller)
  const openFile = useMutation({
    async mutationFn(given: File) {
      const draft = await openAsNew(user, await given.text())
      if (draft === null) throw new Error(t('drafts.noStorage'))
      await navigate({ to: '/dags/$dag', params: { dag: 'new' }, search: { draft } })
    },
  })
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
              if (given !== undefined) openFile.mutate(given)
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
      <Fault error={openFile.error} />
      <DraftList user={user} dags={dags.items} />
      <div className={styles['search']}>
        <TextField label={t('search')} type="search" value={search} onChange={setSearch} />
        <TextField label={t('labels.tag')} value={tag} onChange={setTag} />
        <TextField label={t('labels.owner')} value={owner} onChange={setOwner} />
        <Checkbox
          label={t('life.showArchived')}
          isSelected={isArchive}
          onChange={(isOn) => setArchived(isOn ? 'true' : '')}
        />
      </div>
      <Fault error={run.error} />
      <Loaded from={dags}>
        {() => (
          <Table
            label={common('nav.dags')}
            rows={dags.items}
            isSteady
            keyOf={({ id }) => id}
            empty={search + tag + owner + archived === '' ? t('empty') : t('nothing')}
            columns={[
              {
                title: common('column.name'),
                cell: (dag) => (
                  <>
                    <Link to="/dags/$dag/runs" params={{ dag: dag.id }} className={styles['name'] ?? ''}>
                      {dag.name}
                    </Link>
                    <span className="hint">v{dag.version}</span>{' '}
                    {dag.archived ? (
                      <Tag tone="warn">{t('life.archived')}</Tag>
                    ) : (
                      isPaused(dag.schedules ?? []) && <Tag tone="warn">{t('paused')}</Tag>
                    )}
                    <DagLabels dag={dag} isBrief />
                  </>
                ),
              },
              ...teamColumn(dags.items),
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
                cell: ({ id, name, version, team }) => (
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
                    <ForEditors team={team}>
                      <IconButton
                        icon={Play}
                        label={t('runOne', { name })}
                        whyNot={isArchive ? t('life.restoreFirst') : whyNotRun}
                        isDisabled={run.isPending}
                        onPress={() => run.start({ dag: id, version })}
                      />
                    </ForEditors>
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
