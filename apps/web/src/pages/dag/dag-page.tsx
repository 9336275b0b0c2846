import { runStates } from '@celeriac/core'
import { Link, useNavigate, useParams, useSearch } from '@tanstack/react-router'
import { History, Pencil, Play } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNotInTeam } from '../../api/session.ts'
import { useSearchState, type Search } from '../../app/search.ts'
import { LinkButton } from '../../ui/link-button.tsx'
import { Tag } from '../../ui/tag.tsx'
import { useStartRun } from '../../run/start/use-start-run.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Page } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { BackfillDialog } from './backfill-dialog.tsx'
import { BackfillProgress } from './backfill-progress.tsx'
import { DagLabels } from './dag-labels.tsx'
import { isPaused, PauseButton, ScheduleSummary } from './dag-schedules.tsx'
import styles from './dag.module.css'
import { startOfDay } from './day-field.tsx'
import { LifeCycleMenu } from './life-cycle-menu.tsx'
import { RunsTab } from './runs-tab.tsx'
import { useGrid } from './use-grid.ts'
import { VersionsTab } from './versions-tab.tsx'
import { ForEditors, Owner, useDagTeam } from '../../app/teams.tsx'

export function DagPage() {
  const { dag } = useParams({ from: '/dags/$dag/runs' })
  // Selections and open dialogs belong to one DAG.
  return <DagHistory key={dag} idOrName={dag} />
}

function DagHistory({ idOrName }: { readonly idOrName: string }) {
  const { t } = useTranslation(['dags', 'common'])
  const { zone, short } = useFormats()
  const [notes, setNotes] = useState<readonly string[]>([])
  const { state, from = '', to = '', trials } = useSearch({ strict: false }) as Search
  const [tab, setTab] = useSearchState<'runs' | 'versions'>('tab', 'runs')
  const [isBackfilling, setBackfilling] = useState(false)
  const navigate = useNavigate()
  const run = useStartRun()
  const grid = useGrid(idOrName, {
    state: runStates.find((each) => each === state),
    from: startOfDay(from, zone),
    until: startOfDay(to, zone, 1),
    drafts: trials === 'true',
  })
  const pages = grid.data?.pages ?? []
  const [first] = pages
  const team = useDagTeam(first?.dag)
  const whyNotEdit = useWhyNotInTeam('editor', team)
  const fault = <Fault error={grid.error ?? run.error} onRetry={() => void grid.refetch()} />
  if (first === undefined)
    return (
      <Page title={idOrName}>
        {grid.error === null ? <p role="status">{t('common:loading')}</p> : fault}
        <Link to="/dags">{t('all')}</Link>
      </Page>
    )
  const { dag, schedules, backfill } = first
  const whyNot = whyNotEdit ?? (dag.archived ? t('life.restoreFirst') : null)
  return (
    <Page
      isFull
      title={dag.name}
      team={team}
      beside={
        <>
          <Tag>v{dag.version}</Tag>
          <Owner team={team} />
          {dag.archived ? (
            <Tag tone="warn">{t('life.archived')}</Tag>
          ) : (
            isPaused(schedules) && <Tag tone="warn">{t('paused')}</Tag>
          )}
        </>
      }
      actions={
        <>
          {!dag.archived && <PauseButton name={dag.name} schedules={schedules} />}
          <ForEditors>
            <Button icon={History} whyNot={whyNot} onPress={() => setBackfilling(true)}>
              {t('backfill.button')}
            </Button>
          </ForEditors>
          <LinkButton to="/dags/$dag" params={{ dag: dag.id }} icon={Pencil}>
            {t('common:action.edit')}
          </LinkButton>
          <ForEditors>
            <Button
              look="main"
              icon={Play}
              whyNot={whyNot}
              isDisabled={run.isPending}
              onPress={() => run.start({ dag: dag.id, version: null })}
            >
              {t('common:action.run')}
            </Button>
          </ForEditors>
          <LifeCycleMenu
            dag={dag}
            mayEdit={whyNotEdit === null}
            onChanged={setNotes}
            items={[
              {
                id: 'metrics',
                label: t('metrics'),
                act: () => void navigate({ to: '/experiments', search: { dag: dag.name } }),
              },
              {
                id: 'options',
                label: t('runWithOptions'),
                isHidden: whyNot !== null,
                isDisabled: run.isPending,
                act: () => run.start({ dag: dag.id, version: null, asksOptions: true }),
              },
            ]}
          />
        </>
      }
    >
      <div className={styles['page']}>
        <DagLabels dag={dag} />
        {dag.archived ? (
          <Note tone="warn">
            {t('life.archivedBy', { by: dag.archived.by, time: short(dag.archived.at) })}
          </Note>
        ) : (
          <ScheduleSummary name={dag.name} schedules={schedules} />
        )}
        {notes.length > 0 && <Note>{t('life.notes', { notes: notes.join('; ') })}</Note>}
        {fault}
        {grid.error !== null && <Note tone="warn">{t('stale', { time: short(first.read_at) })}</Note>}
        {backfill !== null && <BackfillProgress dag={dag.id} backfill={backfill} />}
        <Tabs
          isFull
          label={dag.name}
          value={tab === 'versions' ? tab : 'runs'}
          onChange={setTab}
          tabs={[
            {
              id: 'runs',
              title: t('common:nav.runs'),
              content: () => <RunsTab pages={pages} query={grid} />,
            },
            { id: 'versions', title: t('versions.title'), content: () => <VersionsTab dag={dag} /> },
          ]}
        />
      </div>
      {isBackfilling && (
        <BackfillDialog dag={dag} schedules={schedules} onClose={() => setBackfilling(false)} />
      )}
      {run.dialog}
    </Page>
  )
}
