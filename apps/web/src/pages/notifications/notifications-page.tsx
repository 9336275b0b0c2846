import type { NotificationTargetView } from '@celeriac/contracts/http'
import { Send } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useChange, useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { CodeBlock } from '../../ui/code-block.tsx'
import { Tag } from '../../ui/tag.tsx'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Page, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { Deliveries } from './deliveries.tsx'
import styles from './notifications.module.css'

const example = `CELERIAC_NOTIFY_TARGETS='{"on-call": {"kind": "webhook", "url": "https://alerts.example.org/hook", "secret": "whsec_…", "on": ["failure"]}}'`

export function NotificationsPage() {
  const { t } = useTranslation(['operations', 'common'])
  const [tab, setTab] = useSearchState<'deliveries' | 'targets'>('tab', 'deliveries')
  return (
    <Page title={t('common:nav.notifications')}>
      <Tabs
        label={t('common:nav.notifications')}
        value={tab}
        onChange={setTab}
        tabs={[
          { id: 'deliveries', title: t('deliveries.title'), content: () => <Deliveries /> },
          { id: 'targets', title: t('targets.title'), content: () => <Targets /> },
        ]}
      />
    </Page>
  )
}

function Targets() {
  const { t } = useTranslation(['operations', 'common'])
  const targets = useRead(requests.listNotificationTargets())
  return (
    <Stack>
      <p className="muted">{t('targets.intro')}</p>
      <Loaded from={targets}>
        {({ items }) => (
          <>
            <Table
              label={t('targets.title')}
              rows={items}
              keyOf={({ name }) => name}
              empty={t('targets.none')}
              columns={[
                { title: t('common:column.name'), cell: ({ name }) => <strong>{name}</strong> },
                {
                  title: t('targets.kind'),
                  cell: ({ kind, format }) => t(`targets.${kind}`) + (format ? ` (${format})` : ''),
                  isOptional: true,
                },
                {
                  title: t('targets.events'),
                  cell: ({ on }) =>
                    on.length === 0 ? (
                      <span className="muted">{t('targets.byDocument')}</span>
                    ) : (
                      on.map((event) => <Tag key={event}>{t(`event.${event}`)}</Tag>)
                    ),
                },
                { title: t('targets.test'), cell: (target) => <TargetTest target={target} />, width: '50%' },
              ]}
            />
            {items.length === 0 && <CodeBlock label={t('example')} text={example} />}
          </>
        )}
      </Loaded>
    </Stack>
  )
}

function TargetTest({ target: { name } }: { readonly target: NotificationTargetView }) {
  const { t } = useTranslation('operations')
  const whyNot = useWhyNot('admin')
  const test = useChange(() => api.testNotificationTarget(name))
  return (
    <div className={styles['test']}>
      <Button icon={Send} whyNot={whyNot} onPress={() => test.isPending || test.mutate()}>
        {t('targets.send')}
      </Button>
      <span role="status">
        {test.isPending && t('targets.sending')}
        {test.data?.is_delivered === true && <Tag tone="good">{t('deliveries.delivered')}</Tag>}
        {test.data?.is_delivered === false && (
          <>
            <Tag tone="bad">{t('targets.notDelivered')}</Tag> {test.data.error}
          </>
        )}
      </span>
      <Fault error={test.error} />
    </div>
  )
}
