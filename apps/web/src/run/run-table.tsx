import type { RunSummaryView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { Ban, RotateCw } from 'lucide-react'
import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNot } from '../api/session.ts'
import { IconButton } from '../ui/button.tsx'
import { Fault } from '../ui/fault.tsx'
import { Took, useFormats, When } from '../ui/format.tsx'
import { State } from '../ui/state.tsx'
import { Table, type Column, type Selection } from '../ui/table.tsx'
import { useRunAgainDialog } from './again/run-again-button.tsx'
import { TagLinks } from './annotations/tag-links.tsx'
import { isFinalRun } from './run-changes.ts'
import { useCancelRun } from './run-commands.ts'
import { RunMarks } from './run-marks.tsx'
import { runKeyOf } from './run-selection.ts'
import styles from './run-table.module.css'
import { StartedBy } from './started-by.tsx'
import { StateCounts } from './state-counts.tsx'
import { ForEditors, teamColumn } from '../app/teams.tsx'
import { labelVersion } from './version-label.ts'

export interface RunTableProps {
  readonly label: string
  readonly runs: readonly RunSummaryView[]
  readonly empty: ReactNode
  /** Given by the list of runs, whose filters the tags then change. */
  readonly selection?: Omit<Selection<RunSummaryView>, 'nameOf'>
  /** Only which and when: for half a page. */
  readonly isShort?: boolean
}

/** Runs with what they came to, and what can be done about them at once. */
export function RunTable({ label, runs, empty, selection, isShort = false }: RunTableProps) {
  const { t } = useTranslation(['runs', 'common'])
  const { instant } = useFormats()
  const whyNot = useWhyNot('editor')
  const [cancel, again] = [useCancelRun(), useRunAgainDialog()]
  const wide = (column: Column<RunSummaryView>, isShown = true): Column<RunSummaryView>[] =>
    isShown && !isShort ? [{ ...column, isOptional: true }] : []
  const nameOf = (run: RunSummaryView): string => `${run.dag_name}, ${instant(run.due_at ?? run.created_at)}`
  return (
    <div className={styles['runs']}>
      <Fault error={cancel.error} />
      {again.dialog}
      <Table<RunSummaryView>
        label={label}
        rows={runs}
        isSteady
        keyOf={runKeyOf}
        empty={empty}
        {...(selection && { selection: { ...selection, nameOf } })}
        columns={[
          {
            title: t('column.state'),
            width: isShort ? '60px' : '110px',
            cell: ({ state }) => <State state={state} isShort={isShort} />,
          },
          { title: t('column.run'), cell: (run) => <RunName run={run} isInList={selection !== undefined} /> },
          ...wide(
            { title: t('column.due'), cell: ({ due_at: at }) => <When at={at} /> },
            runs.some(({ due_at: at }) => at !== undefined),
          ),
          ...wide({
            title: t('column.operators'),
            width: '150px',
            cell: ({ operator_counts: counts }) => counts !== undefined && <StateCounts counts={counts} />,
          }),
          ...teamColumn(isShort ? [] : runs),
          ...wide({ title: t('common:column.by'), cell: (run) => <Origin run={run} /> }),
          {
            title: t('common:column.created'),
            isOptional: true,
            cell: ({ created_at: at }) => <When at={at} />,
          },
          ...wide({
            title: t('common:column.took'),
            align: 'end',
            width: '90px',
            cell: ({ started_at: from, finished_at: to }) => (
              <span className={styles['line']}>
                <Took from={from} to={to} />
              </span>
            ),
          }),
          {
            title: <span className="unseen">{t('column.actions')}</span>,
            width: '48px',
            isOptional: true,
            cell: ({ id, state, dag_name: name, team }) => (
              <ForEditors team={team}>
                {isFinalRun(state)
                  ? state !== 'succeeded' && (
                      <IconButton
                        icon={RotateCw}
                        whyNot={whyNot}
                        onPress={() => again.open({ runId: id })}
                        label={t('again.title', { name })}
                      />
                    )
                  : state !== 'cancelling' && (
                      <IconButton
                        icon={Ban}
                        label={t('list.cancel', { name })}
                        whyNot={whyNot}
                        isDisabled={cancel.isPending}
                        onPress={() => cancel.mutate(id)}
                      />
                    )}
              </ForEditors>
            ),
          },
        ]}
      />
    </div>
  )
}

function RunName({ run, isInList }: { readonly run: RunSummaryView; readonly isInList: boolean }) {
  const { t } = useTranslation('runs')
  return (
    <>
      <div className={styles['title']}>
        <Link to="/runs/$run" params={{ run: run.id }} className={styles['name'] ?? ''}>
          {run.dag_name}
        </Link>
        <RunMarks run={run} />
        <TagLinks tags={run.tags} {...(!isInList && { to: '/experiments' })} />
      </div>
      <span className={styles['sub']} title={run.id}>
        {run.dag_version < 0
          ? labelVersion(run.dag_version)
          : t('list.version', { version: run.dag_version })}{' '}
        · <span className={styles['id']}>{run.id.slice(0, 13)}</span>
        <span className={styles['time']}>
          <When at={run.due_at ?? run.created_at} />
        </span>
        {run.timed_out === true && ` · ${t('list.timedOut')}`}
      </span>
    </>
  )
}

function Origin({ run: { submitted_by: by, parent } }: { readonly run: RunSummaryView }) {
  const { t } = useTranslation('runs')
  if (parent === undefined)
    return (
      <span className={styles['by']}>
        <StartedBy by={by} />
      </span>
    )
  return (
    <Link to="/runs/$run" params={{ run: parent.run_id }} search={{ operator: parent.operator_id }}>
      {t('origin.parent', { operator: parent.operator_id })}
    </Link>
  )
}
