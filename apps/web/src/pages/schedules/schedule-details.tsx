import type { ScheduleView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { When } from '../../ui/format.tsx'
import { Card, Grid } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { DueTimes } from './due-times.tsx'
import { Causes, WaitsFor } from './schedule-events.tsx'
import { sourcesOf } from './schedule-times.ts'

/** When it comes next, and what became of the last times. */
export function ScheduleDetails({ schedule }: { readonly schedule: ScheduleView }) {
  const { t } = useTranslation('schedules')
  const { t: common } = useTranslation()
  const { items } = usePages(requests.listFirings(schedule.name, { limit: 20 }), { everyMs: 5_000 })
  return (
    <Grid>
      <WaitsFor schedule={schedule} />
      {sourcesOf(schedule.when) === null && (
        <Card title={t('nextOf', { name: schedule.name })}>
          <DueTimes when={schedule.when} />
        </Card>
      )}
      <Card title={t('firings')}>
        <Table
          label={t('firings')}
          rows={items}
          keyOf={({ id }) => id}
          empty={t('noFirings')}
          columns={[
            { title: t('due'), cell: ({ due_at: due }) => <When at={due} /> },
            {
              title: common('column.state'),
              cell: ({ state, cause, causes = [] }) => (
                <>
                  {`${t(`states.${state}`)} (${t(`causes.${cause}`)})`}
                  <Causes causes={causes} />
                </>
              ),
            },
            {
              title: t('became'),
              cell: ({ run_id: run, task_id: task, reason, message }) =>
                run === null ? (
                  (message ?? reason ?? task ?? '–')
                ) : (
                  <Link to="/runs/$run" params={{ run }}>
                    {run.slice(0, 13)}
                  </Link>
                ),
            },
          ]}
        />
      </Card>
    </Grid>
  )
}
