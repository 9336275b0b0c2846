import { useParams } from '@tanstack/react-router'
import { Sparkles, Upload } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages, useRead } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { useSearchState } from '../../app/search.ts'
import { LinkButton } from '../../ui/link-button.tsx'
import { Tag } from '../../ui/tag.tsx'
import { Button } from '../../ui/button.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { Page, Stack } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { RegisterDialog } from '../models/register-dialog.tsx'
import { Changes } from './changes.tsx'
import { LiveError } from './live-error.tsx'
import { RollBack } from './roll-back.tsx'
import { Traffic } from './traffic.tsx'
import { VersionDetails } from './version-details.tsx'
import { VersionsTable } from './versions-table.tsx'
import { Owner } from '../../app/teams.tsx'

export function ModelPage() {
  const { t } = useTranslation('models')
  const { model: name } = useParams({ from: '/models/$model' })
  const route = useRead(requests.getModelRoute(name), { everyMs: 10_000 })
  const versions = usePages(requests.listModels({ name, limit: 50 }))
  const [version, setVersion] = useSearchState<string>('version', '')
  const [tab, setTab] = useSearchState<'versions' | 'error' | 'changes'>('tab', 'versions')
  const whyNot = useWhyNot('editor')
  const [isUploading, setUploading] = useState(false)
  const serving = route.data?.primary?.version
  const chosen =
    versions.items.find((each) => String(each.version) === version) ??
    versions.items.find((each) => each.version === serving) ??
    versions.items[0]
  return (
    <Page
      title={name}
      beside={
        <>
          <Owner team={versions.items[0]?.team} />
          {serving !== undefined && <Tag tone="good">{t('serves', { version: serving })}</Tag>}
        </>
      }
      actions={
        <>
          {route.data !== undefined && <RollBack route={route.data} />}
          <Button icon={Upload} whyNot={whyNot} onPress={() => setUploading(true)}>
            {t('register.version')}
          </Button>
          <LinkButton to="/predict" search={{ model: name }} icon={Sparkles} look="main">
            {t('train.ask')}
          </LinkButton>
        </>
      }
    >
      <Loaded from={route}>{(loaded) => <Traffic route={loaded} versions={versions.items} />}</Loaded>
      {route.data !== undefined && (
        <Tabs
          label={t('tabs')}
          value={tab}
          onChange={setTab}
          tabs={[
            {
              id: 'versions',
              title: t('versions'),
              content: () => (
                <Loaded from={versions}>
                  {() => (
                    <Stack>
                      <VersionsTable
                        versions={versions.items}
                        chosen={chosen?.version}
                        onChoose={(next) => setVersion(String(next))}
                      />
                      <More of={versions} isCompact />
                      {chosen !== undefined && <VersionDetails key={chosen.version} model={chosen} />}
                    </Stack>
                  )}
                </Loaded>
              ),
            },
            { id: 'error', title: t('live.title'), content: () => <LiveError name={name} /> },
            { id: 'changes', title: t('changes'), content: () => <Changes name={name} /> },
          ]}
        />
      )}
      {isUploading && <RegisterDialog model={name} onClose={() => setUploading(false)} />}
    </Page>
  )
}
