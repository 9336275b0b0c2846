import type { ModelChangeView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { When } from '../../ui/format.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'

/** What happened to a model, and who did it. */
export function Changes({ name }: { readonly name: string }) {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const changes = usePages(requests.listModelChanges(name))
  const share = (given: { readonly version: number; readonly percent: number } | null): string =>
    given === null ? common('none') : `${t('version', given)}, ${given.percent} %`
  const detail = ({ alias, previous_version: before, traffic }: ModelChangeView): string =>
    [
      ...(alias === null ? [] : [alias]),
      ...(before === null ? [] : [t('change.before', { version: before })]),
      ...(traffic === null
        ? []
        : [
            `${t('traffic.canaryLabel')}: ${share(traffic.canary)}`,
            `${t('traffic.shadowLabel')}: ${share(traffic.shadow)}`,
          ]),
    ].join(' · ')
  return (
    <Loaded from={changes}>
      {() => (
        <Stack>
          <Table
            label={t('changes')}
            rows={changes.items}
            keyOf={({ revision }) => String(revision)}
            columns={[
              { title: t('change.when'), cell: (change) => <When at={change.at} />, width: '190px' },
              { title: t('change.what'), cell: ({ kind }) => t(`change.${kind}`) },
              {
                title: common('column.version'),
                cell: ({ version }) => version ?? '–',
                align: 'end',
                width: '80px',
              },
              { title: t('change.detail'), cell: detail },
              { title: common('column.by'), cell: ({ actor }) => actor ?? '–' },
            ]}
          />
          <More of={changes} isCompact />
        </Stack>
      )}
    </Loaded>
  )
}
