import { useParams, useSearch } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages, useRead } from '../../api/queries.ts'
import { useSearchChange, type Search } from '../../app/search.ts'
import { Tag } from '../../ui/tag.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { Page, Stack } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { Changes } from './changes.tsx'
import { Drift } from './drift.tsx'
import { LiveError } from './live-error.tsx'
import { Origin } from './origin.tsx'
import { Quality } from './quality.tsx'
import { ServingFindings } from './serving-findings.tsx'
import { Traffic } from './traffic.tsx'
import { VersionActions } from './version-actions.tsx'
import { VersionLog } from './version-log.tsx'
import { VersionsTable } from './versions-table.tsx'
import { Owner } from '../../app/teams.tsx'

export function ModelPage() {
  const { t } = useTranslation('models')
  const { percent } = useFormats()
  const { model: name } = useParams({ from: '/models/$model' })
  const route = useRead(requests.getModelRoute(name), { everyMs: 10_000 })
  const versions = usePages(requests.listModels({ name, limit: 50 }))
  // Links name a tab by `tab` or by `view`.
  const { version, view = 'quality', tab = view } = useSearch({ strict: false }) as Search
  const change = useSearchChange()
  const { primary, canary } = route.data ?? {}
  const chosen =
    versions.items.find((each) => String(each.version) === version) ??
    versions.items.find((each) => each.version === primary?.version) ??
    versions.items[0]
  const listVersions = () => (
    <Stack>
      <VersionsTable
        versions={versions.items}
        chosen={chosen?.version}
        onChoose={(next) => change({ version: String(next), tab: undefined })}
      />
      <More of={versions} isCompact />
      {route.data !== undefined && versions.items.length > 1 && (
        <Traffic route={route.data} versions={versions.items} />
      )}
    </Stack>
  )
  return (
    <Page
      title={name}
      team={chosen?.team}
      beside={
        <>
          <Owner team={chosen?.team} />
          {chosen !== undefined && chosen.version !== primary?.version && <h2>{t('version', chosen)}</h2>}
          {primary && <Tag tone="good">{t('serves', primary)}</Tag>}
          {canary && (
            <Tag tone="warn">{t('traffic.canary', { ...canary, share: percent(canary.percent / 100) })}</Tag>
          )}
        </>
      }
      actions={route.data && chosen && <VersionActions key={name} model={chosen} route={route.data} />}
    >
      <Fault error={route.error} onRetry={() => void route.refetch()} />
      {primary === null && <Note tone="warn">{t('traffic.nobody')}</Note>}
      {chosen !== undefined && <ServingFindings model={chosen} />}
      <Loaded from={versions}>
        {() =>
          chosen !== undefined && (
            <Tabs
              key={chosen.version}
              label={t('tabs')}
              value={tab}
              onChange={(next) => change({ tab: next, view: undefined })}
              tabs={[
                { id: 'quality', title: t('measures'), content: () => <Quality model={chosen} /> },
                { id: 'drift', title: t('drift.title'), content: () => <Drift model={chosen} /> },
                { id: 'error', title: t('live.title'), content: () => <LiveError name={name} /> },
                { id: 'origin', title: t('origin.title'), content: () => <Origin model={chosen} /> },
                { id: 'log', title: t('versionLog.title'), content: () => <VersionLog model={chosen} /> },
                { id: 'versions', title: t('versions'), content: listVersions },
                { id: 'changes', title: t('changes'), content: () => <Changes name={name} /> },
              ]}
            />
          )
        }
      </Loaded>
    </Page>
  )
}
