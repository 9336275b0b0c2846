import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useSearchState } from '../../app/search.ts'
import { Small, Tag } from '../../ui/tag.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Page, Stack, StatTiles } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { WorkerList } from './worker-list.tsx'
import { WorkerPauses } from './worker-pauses.tsx'
import styles from './workers.module.css'

export function WorkersPage() {
  const { t } = useTranslation('fleet')
  const [tab, setTab] = useSearchState<'workers' | 'pauses' | 'schedulers'>('tab', 'workers')
  return (
    <Page title={t('workers.title')}>
      <Tabs
        label={t('workers.title')}
        value={tab === 'schedulers' || tab === 'pauses' ? tab : 'workers'}
        onChange={setTab}
        tabs={[
          { id: 'workers', title: t('workers.title'), content: () => <WorkerList /> },
          { id: 'schedulers', title: t('schedulers.title'), content: () => <Schedulers /> },
          { id: 'pauses', title: t('pauses.title'), content: () => <WorkerPauses /> },
        ]}
      />
    </Page>
  )
}

function Schedulers() {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const partitions = useRead(requests.listPartitions(), { everyMs: 5_000 })
  return (
    <Stack>
      <Loaded from={partitions}>
        {({ count, items }) => (
          <>
            <StatTiles
              stats={[
                {
                  name: t('schedulers.owners'),
                  value: new Set(items.flatMap(({ owner }) => owner ?? [])).size,
                },
                { name: t('schedulers.partitions'), value: count },
                {
                  name: t('schedulers.openRuns'),
                  value: number(items.reduce((sum, { open_runs: runs }) => sum + runs, 0)),
                },
              ]}
            />
            <Table
              label={t('schedulers.partitions')}
              rows={items}
              columns={[
                { title: t('schedulers.partition'), width: '1%', cell: ({ partition }) => partition },
                {
                  title: t('schedulers.owner'),
                  cell: ({ owner, partition }) => (
                    <span className={styles['lines']}>
                      {owner ?? <Tag tone="warn">{t('schedulers.noOwner')}</Tag>}
                      {partition >= count && <Small>{t('schedulers.draining')}</Small>}
                    </span>
                  ),
                },
                {
                  title: t('schedulers.openRuns'),
                  align: 'end',
                  cell: ({ open_runs: runs }) => number(runs),
                },
              ]}
            />
            <Small>{t('schedulers.hint')}</Small>
          </>
        )}
      </Loaded>
    </Stack>
  )
}
