import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { isFinalOperator, isFinalRun } from '../../run/run-changes.ts'
import { Reasons } from '../../run/why.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card } from '../../ui/page.tsx'
import { State } from '../../ui/state.tsx'
import { Table } from '../../ui/table.tsx'
import type { RunFactsProps } from './run-facts.tsx'
import styles from './run.module.css'

/** Why the run, and each operator that has not succeeded, is where it is. */
export function ExplainTab({ run, choose }: RunFactsProps) {
  const { t } = useTranslation(['runs', 'common'])
  const explanation = useRead(
    requests.explainRun(run.id, { limit: 200 }),
    isFinalRun(run.state) ? {} : { everyMs: 3_000 },
  )
  const { duration } = useFormats()
  const { started_at: from, finished_at: to } = run
  // Shown where nothing holds the run up.
  const summary = isFinalRun(run.state)
    ? t('explain.ended', {
        state: t(`common:state.${run.state}`),
        took: duration(from === null || to === null ? 0 : Date.parse(to) - Date.parse(from)),
      })
    : t('explain.goesOn', {
        open: run.operators.filter(({ state }) => !isFinalOperator(state)).length,
        all: run.operators.length,
      })
  return (
    <div className={styles['scroll']}>
      <Loaded from={explanation}>
        {(loaded) => (
          <>
            <Card title={t('explain.run')} actions={<When at={loaded.as_of} />}>
              <Reasons from={{ ...loaded, summary }} isOpen />
            </Card>
            <Table
              label={t('explain.operators')}
              rows={loaded.operators}
              keyOf={({ operator_id: id }) => id}
              empty={t('explain.nothing')}
              columns={[
                {
                  title: t('column.operator'),
                  width: '22%',
                  cell: ({ operator_id: id }) => (
                    <button type="button" className={styles['link']} onClick={() => choose(id)}>
                      {id}
                    </button>
                  ),
                },
                { title: t('column.state'), width: '130px', cell: ({ state }) => <State state={state} /> },
                { title: t('column.why'), cell: (operator) => <Reasons from={operator} /> },
              ]}
            />
            {loaded.left_out > 0 && <p>{t('explain.leftOut', { count: loaded.left_out })}</p>}
          </>
        )}
      </Loaded>
    </div>
  )
}
