import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { Fault } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { More } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { teamColumn } from '../../app/teams.tsx'

export function AuditTab() {
  const { t } = useTranslation('admin')
  const { t: common } = useTranslation()
  const entries = usePages(requests.listAudit({ limit: 50 }))
  return (
    <Stack>
      <Fault error={entries.error} />
      <Table
        label={t('audit.title')}
        rows={entries.items}
        keyOf={({ id }) => id}
        empty={entries.isError ? common('unknown') : entries.isPending ? common('loading') : common('empty')}
        columns={[
          { title: t('audit.at'), cell: ({ at }) => <When at={at} /> },
          { title: common('column.by'), cell: ({ actor }) => actor.name },
          {
            title: t('audit.did'),
            cell: ({ action, outcome }) => (outcome === 'ok' ? action : `${action} (${t('audit.failed')})`),
          },
          { title: t('audit.target'), cell: ({ target }) => target ?? '–' },
          ...teamColumn(entries.items),
          { title: t('audit.from'), cell: ({ address }) => address ?? '–' },
          {
            title: t('audit.details'),
            isCut: true,
            width: '30%',
            cell: ({ details }) => (Object.keys(details).length === 0 ? '' : JSON.stringify(details)),
          },
        ]}
      />
      <More of={entries} />
    </Stack>
  )
}
