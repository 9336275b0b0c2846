import type { OperatorTaskView, RunView } from '@celeriac/contracts/http'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useSearchChange, useSearchState } from '../../app/search.ts'
import { endOf } from '../../run/run-changes.ts'
import { Button } from '../../ui/button.tsx'
import { TextField } from '../../ui/fields.tsx'
import { Took, useFormats, When } from '../../ui/format.tsx'
import { State } from '../../ui/state.tsx'
import { Table } from '../../ui/table.tsx'
import { StatusLine } from './operator-wait.tsx'
import styles from './run.module.css'

const urgency: readonly OperatorTaskView['state'][] = [
  'failed',
  'retry_wait',
  'running',
  'waiting',
  'queued',
  'ready',
  'upstream_failed',
  'cancelled',
  'pending',
  'skipped',
  'succeeded',
]
const atOnce = 200

export interface ListTabProps extends ChooseProps {
  readonly run: RunView
  readonly titleOf: (id: string) => string
}

/** The operators as a table, what needs attention first: for screen readers, and for graphs of thousands. */
export function ListTab({ run, titleOf, chosen, choose }: ListTabProps) {
  const { t } = useTranslation(['runs', 'common'])
  const [wanted, setWanted] = useSearchState<string>('find', '')
  const [most, setMost] = useState(atOnce)
  const changeSearch = useSearchChange()
  const { number } = useFormats()
  const words = wanted.toLowerCase().split(' ')
  const found = run.operators
    .filter(({ id, state, algo_name: algo }) => {
      const text = `${id} ${titleOf(id)} ${algo} ${state} ${t(`common:state.${state}`)}`.toLowerCase()
      return words.every((word) => text.includes(word))
    })
    .toSorted((a, b) => urgency.indexOf(a.state) - urgency.indexOf(b.state))
  return (
    <div className={styles['scroll']}>
      <TextField type="search" label={t('list.find')} value={wanted} onChange={setWanted} />
      <Table
        label={t('list.label')}
        rows={found.slice(0, most)}
        keyOf={({ id }) => id}
        isSelected={({ id }) => id === chosen}
        empty={t('list.nothing')}
        columns={[
          {
            title: t('column.operator'),
            cell: ({ id, stage }) => (
              <>
                <button type="button" className={styles['link']} onClick={() => choose(id)}>
                  {titleOf(id)}
                </button>
                <span className={styles['sub']}>
                  {stage === undefined ? id : t('list.inStage', { id, stage })}
                </span>
              </>
            ),
          },
          {
            title: t('column.state'),
            width: '130px',
            cell: ({ state, reuse }) => (
              <>
                <State state={state} />
                {(reuse?.kind === 'hit' || reuse?.kind === 'taken') && (
                  <span className={styles['sub']}>{t(`marks.${reuse.kind}`)}</span>
                )}
              </>
            ),
          },
          {
            title: t('common:column.attempt'),
            isOptional: true,
            align: 'end',
            width: '70px',
            cell: ({ attempt }) => attempt,
          },
          {
            title: t('common:column.started'),
            width: '120px',
            isOptional: true,
            cell: ({ started_at: at }) => <When at={at} />,
          },
          {
            title: t('common:column.took'),
            align: 'end',
            width: '90px',
            cell: (operator) => <Took from={operator.started_at} to={endOf(operator)} />,
          },
          {
            title: t('panel.outputs'),
            isOptional: true,
            cell: ({ id, outputs }) =>
              Object.keys(outputs).length > 0 && (
                <button
                  type="button"
                  className={styles['link']}
                  onClick={() => changeSearch({ operator: id, view: 'outputs' })}
                >
                  {Object.values(outputs)
                    .map(({ type, rows }) => (rows === null ? type : t('model.rows', { rows: number(rows) })))
                    .join(', ')}
                </button>
              ),
          },
          {
            title: t('column.says'),
            cell: (operator) => <StatusLine operator={operator} />,
          },
        ]}
      />
      {found.length > most && (
        <Button onPress={() => setMost(most + atOnce)}>
          {t('common:action.more')} ({found.length - most})
        </Button>
      )}
    </div>
  )
}

/** The operator of a run that is looked at, which all tabs share. */
export interface ChooseProps {
  readonly chosen: string
  readonly choose: (id: string) => void
}
