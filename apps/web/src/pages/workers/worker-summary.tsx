import type { WorkerSummaryView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { Small } from '../../ui/tag.tsx'
import { useFormats } from '../../ui/format.tsx'
import { StatTiles } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { Load } from './fleet-parts.tsx'

type Group = WorkerSummaryView['groups'][number]

export function WorkerTotals({ summary }: { readonly summary: WorkerSummaryView }) {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const { workers, active, concurrency, processed, silent } = summary
  const held = summary.paused + summary.set_aside
  const online = workers - held
  return (
    <StatTiles
      stats={[
        { name: t('workers.online'), value: number(online), tone: online === 0 ? 'bad' : undefined },
        ...(held > 0 ? [{ name: t('workers.held'), value: number(held) }] : []),
        { name: t('column.slots'), value: `${number(active)} / ${number(concurrency)}` },
        { name: t('workers.processed'), value: number(processed) },
        { name: t('workers.silent'), value: number(silent), tone: silent > 0 ? 'bad' : undefined },
      ]}
    />
  )
}

export function WorkerGroups({
  summary,
  title,
}: {
  readonly summary: WorkerSummaryView
  readonly title: string
}) {
  const { t } = useTranslation('fleet')
  const { number } = useFormats()
  const { groups, group_count: total } = summary
  if (total === 0) return null
  return (
    <>
      <Table<Group>
        label={t('workers.groups')}
        rows={groups}
        keyOf={({ name }) => name}
        columns={[
          { title, cell: ({ name }) => name || '–' },
          {
            title: t('column.slots'),
            cell: ({ active, concurrency }) => <Load used={active} total={concurrency} />,
          },
          ...(['workers', 'paused', 'set_aside', 'silent'] as const).map((field) => ({
            title: t(`workers.sum.${field}`),
            align: 'end' as const,
            cell: (group: Group) => number(group[field]),
          })),
        ]}
      />
      {total > groups.length && <Small>{t('shownOf', { shown: groups.length, total })}</Small>}
    </>
  )
}
