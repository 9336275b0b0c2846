import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useSearchState } from '../../app/search.ts'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Page, Stack } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { ParkedMessages } from './parked-messages.tsx'
import { QueueList, shownWorkers } from './queue-list.tsx'

export function QueuesPage() {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const [tab, setTab] = useSearchState<'queues' | 'parked'>('tab', 'queues')
  const queues = useRead(requests.listQueues({ worker_limit: shownWorkers }), { everyMs: 3_000 })
  const parked = queues.data?.parked ?? 0
  return (
    <Page title={t('queues.title')}>
      <Tabs
        label={t('queues.title')}
        value={tab === 'parked' ? tab : 'queues'}
        onChange={setTab}
        tabs={[
          {
            id: 'queues',
            title: t('queues.title'),
            content: () => (
              <Stack>
                <Loaded from={queues}>{(list) => <QueueList {...list} />}</Loaded>
              </Stack>
            ),
          },
          {
            id: 'parked',
            title: parked === 0 ? t('parked.title') : `${t('parked.title')} (${number(parked)})`,
            content: () => <ParkedMessages queues={queues.data} />,
          },
        ]}
      />
    </Page>
  )
}
