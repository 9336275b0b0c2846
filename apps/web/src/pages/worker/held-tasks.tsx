import type { HeldTaskView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { Small } from '../../ui/tag.tsx'
import { Took, When } from '../../ui/format.tsx'
import { Card } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import { Arguments } from '../workers/fleet-parts.tsx'
import styles from '../workers/workers.module.css'

export interface HeldTasksProps {
  readonly kind: 'active' | 'reserved' | 'scheduled'
  readonly items: readonly HeldTaskView[]
  readonly total: number
}

/** The operators and calls that a worker runs or holds, as it reports them. */
export function HeldTasks({ kind, items, total }: HeldTasksProps) {
  const { t } = useTranslation('fleet')
  const times: Record<typeof kind, Column<HeldTaskView>[]> = {
    active: [
      {
        title: t('held.runningFor'),
        align: 'end',
        cell: ({ started_at: at }) => (
          <span className={styles['nowrap']}>
            <Took from={at} to={null} />
          </span>
        ),
      },
    ],
    reserved: [],
    scheduled: [{ title: t('held.due'), align: 'end', cell: ({ eta }) => <When at={eta} /> }],
  }
  return (
    <Card title={t(`held.${kind}`)}>
      {items.length === 0 ? (
        <Small>{t('held.idle')}</Small>
      ) : (
        <Table
          label={t(`held.${kind}`)}
          rows={items}
          columns={[
            { title: t('held.work'), cell: (task) => <Work {...task} /> },
            { title: t('column.queue'), isOptional: true, cell: ({ queue }) => queue ?? '–' },
            {
              title: t('column.id'),
              isOptional: true,
              cell: ({ id }) => <code title={id}>{id.slice(-8)}</code>,
            },
            ...times[kind],
          ]}
        />
      )}
      {total > items.length && <Small>{t('shownOf', { shown: items.length, total })}</Small>}
    </Card>
  )
}

function Work({ id, name, operator, recorded, args, kwargs }: HeldTaskView) {
  const { t } = useTranslation('fleet')
  if (operator !== null)
    return (
      <span className={styles['lines']}>
        <Link
          to="/runs/$run"
          params={{ run: operator.run_id }}
          search={{ operator: operator.operator_id }}
          className={styles['name']}
        >
          {operator.dag_name === null
            ? operator.operator_id
            : `${operator.dag_name} / ${operator.operator_id}`}
        </Link>
        <Small>{t('held.operator', { attempt: operator.attempt })}</Small>
      </span>
    )
  return (
    <span className={styles['lines']}>
      {recorded ? (
        <Link to="/tasks/$task" params={{ task: id }} className={styles['name']}>
          {name ?? id}
        </Link>
      ) : (
        <span className={styles['name']}>{name ?? id}</span>
      )}
      <Arguments args={args} kwargs={kwargs} />
    </span>
  )
}
