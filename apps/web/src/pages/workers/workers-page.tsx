import type { WorkerView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Card, Page } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import styles from './workers.module.css'

export function WorkersPage() {
  const { t } = useTranslation('admin')
  const { t: common } = useTranslation()
  const workers = useRead(requests.listWorkers(), { everyMs: 3_000 })
  const queues = useRead(requests.listQueues(), { everyMs: 3_000 })
  return (
    <Page title={common('nav.workers')}>
      <Loaded from={workers}>
        {({ items }) => (
          <Table
            label={common('nav.workers')}
            rows={items}
            keyOf={({ name }) => name}
            empty={t('workers.none')}
            columns={[
              {
                title: common('column.name'),
                cell: ({ name, alive }) => (
                  <span className={styles['name']} data-alive={alive || undefined}>
                    {name} {!alive && `(${t('workers.silent')})`}
                  </span>
                ),
              },
              { title: t('workers.load'), cell: (worker) => <Load {...worker} /> },
              { title: t('workers.processed'), align: 'end', cell: ({ processed }) => processed ?? '–' },
              { title: t('workers.queues'), cell: ({ queues: names }) => names.join(', ') },
              {
                title: t('workers.connections'),
                cell: ({ connections }) =>
                  connections?.map(({ name, kind }) => `${name} (${kind})`).join(', ') ?? '–',
              },
              { title: t('workers.software'), cell: ({ software }) => software ?? '–' },
              { title: t('workers.seen'), cell: ({ last_seen_at: seen }) => <When at={seen} /> },
            ]}
          />
        )}
      </Loaded>
      <Card title={t('workers.waiting')}>
        <Loaded from={queues}>
          {({ items }) => (
            <Table
              label={t('workers.waiting')}
              rows={items}
              keyOf={({ queue }) => queue}
              columns={[
                { title: t('workers.queue'), cell: ({ queue }) => <code>{queue}</code> },
                { title: t('workers.messages'), align: 'end', cell: ({ messages }) => messages },
                {
                  title: t('workers.consumers'),
                  align: 'end',
                  cell: ({ consumers, messages }) =>
                    consumers === 0 && messages > 0 ? (
                      <strong className={styles['bad']}>{t('workers.nobody')}</strong>
                    ) : (
                      consumers
                    ),
                },
              ]}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  )
}

/** How many of its slots are taken, and why it takes no more if it has paused. */
function Load({ active, concurrency, paused }: Pick<WorkerView, 'active' | 'concurrency' | 'paused'>) {
  const { t } = useTranslation('admin')
  if (active === null || concurrency === null || concurrency === 0) return '–'
  return (
    <span className={styles['load']}>
      <meter min={0} max={concurrency} value={active} aria-label={t('workers.load')} />
      {active} / {concurrency}
      {paused !== undefined && <strong className={styles['bad']}>{paused}</strong>}
    </span>
  )
}
