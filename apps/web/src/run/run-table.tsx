import type { RunSummaryView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { Ban, RotateCw } from 'lucide-react'
import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useMay } from '../api/session.ts'
import { IconButton } from '../ui/button.tsx'
import { Fault } from '../ui/fault.tsx'
import { Checkbox } from '../ui/fields.tsx'
import { Took, When } from '../ui/format.tsx'
import { State } from '../ui/state.tsx'
import { Table, type Column } from '../ui/table.tsx'
import { isFinalRun } from './run-changes.ts'
import { useCancelRun, useRerun } from './run-commands.ts'
import styles from './run-table.module.css'
import { StartedBy } from './started-by.tsx'
import { StateCounts } from './state-counts.tsx'

export interface RunTableProps {
  readonly label: string
  readonly runs: readonly RunSummaryView[]
  readonly empty: ReactNode
  /** Runs can be chosen. */
  readonly chosen?: ReadonlySet<string>
  readonly choose?: (id: string, isChosen: boolean) => void
  /** Only which and when: for half a page. */
  readonly isShort?: boolean
}

/** Runs with what they came to, and what can be done about them at once. */
export function RunTable({ label, runs, empty, chosen, choose, isShort = false }: RunTableProps) {
  const { t } = useTranslation(['runs', 'common'])
  const mayRun = useMay('editor')
  const [cancel, rerun] = [useCancelRun(), useRerun()]
  const choice: Column<RunSummaryView>[] =
    chosen === undefined || choose === undefined
      ? []
      : [
          {
            title: <span className="unseen">{t('list.choose')}</span>,
            width: '36px',
            cell: ({ id, dag_name: name }) => (
              <Checkbox
                label={<span className="unseen">{t('list.chooseRun', { name, id })}</span>}
                isSelected={chosen.has(id)}
                onChange={(isChosen) => choose(id, isChosen)}
              />
            ),
          },
        ]
  const operators: Column<RunSummaryView> = {
    title: t('column.operators'),
    width: '210px',
    cell: ({ operator_counts: counts }) => counts !== undefined && <StateCounts counts={counts} />,
  }
  const by: Column<RunSummaryView> = {
    title: t('common:column.by'),
    cell: ({ submitted_by: name, parent }) =>
      parent === undefined ? (
        <StartedBy by={name} />
      ) : (
        <Link to="/runs/$run" params={{ run: parent.run_id }} search={{ operator: parent.operator_id }}>
          {t('origin.parent', { operator: parent.operator_id })}
        </Link>
      ),
  }
  const took: Column<RunSummaryView> = {
    title: t('common:column.took'),
    align: 'end',
    width: '100px',
    cell: ({ started_at: from, finished_at: to }) => (
      <span className={styles['line']}>
        <Took from={from} to={to} />
      </span>
    ),
  }
  return (
    <>
      <Fault error={cancel.error ?? rerun.error} />
      <Table
        label={label}
        rows={runs}
        keyOf={({ id }) => id}
        empty={empty}
        isSelected={({ id }) => chosen?.has(id) === true}
        columns={[
          ...choice,
          {
            title: t('column.state'),
            width: isShort ? '60px' : '120px',
            cell: ({ state }) => <State state={state} isShort={isShort} />,
          },
          {
            title: t('column.run'),
            cell: ({ id, dag_name: name, dag_version: version, timed_out: isTimedOut }) => (
              <>
                <Link to="/runs/$run" params={{ run: id }} className={styles['name'] ?? ''}>
                  {name}
                </Link>
                <span className={styles['sub']} title={id}>
                  {t('list.version', { version })} · {id.slice(0, 13)}
                  {isTimedOut === true && ` · ${t('list.timedOut')}`}
                </span>
              </>
            ),
          },
          ...(isShort ? [] : [operators, by]),
          { title: t('common:column.created'), cell: ({ created_at: at }) => <When at={at} /> },
          ...(isShort ? [] : [took]),
          {
            title: '',
            width: '48px',
            cell: ({ id, state, dag_name: name }) =>
              isFinalRun(state)
                ? state !== 'succeeded' && (
                    <IconButton
                      icon={RotateCw}
                      label={t('list.rerun', { name })}
                      isDisabled={!mayRun || rerun.isPending}
                      onPress={() => rerun.mutate({ id, from: 'failed' })}
                    />
                  )
                : state !== 'cancelling' && (
                    <IconButton
                      icon={Ban}
                      label={t('list.cancel', { name })}
                      isDisabled={!mayRun || cancel.isPending}
                      onPress={() => cancel.mutate(id)}
                    />
                  ),
          },
        ]}
      />
    </>
  )
}
