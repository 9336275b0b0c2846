import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages, useRead } from '../../api/queries.ts'
import { useSearchChange, useSearchState } from '../../app/search.ts'
import { LinkButton } from '../../ui/link-button.tsx'
import { modelLines } from '../../models/model-lines.ts'
import { Fault } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import { Tabs } from '../../ui/tabs.tsx'
import { OneRow } from './one-row.tsx'
import { PastedRows } from './pasted-rows.tsx'
import styles from './predict.module.css'
import { WholeDataset } from './whole-dataset.tsx'

export function PredictPage() {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const versions = usePages(requests.listModels({ limit: 200 }))
  const lines = modelLines(versions.items)
  const changeSearch = useSearchChange()
  const [given] = useSearchState<string>('model', '')
  const [version, setVersion] = useSearchState<string>('version', '')
  const [way, setWay] = useSearchState<'row' | 'rows' | 'data'>('way', 'row')
  // The page keeps the typed rows, so that they can be tried on another version.
  const [texts, setTexts] = useState<Readonly<Record<string, string>>>({})
  const [text, setText] = useState('')
  const name = given === '' ? lines[0]?.name : given
  const line = lines.find((each) => each.name === name)
  const served = version === '' ? line?.serving?.version : Number(version)
  const model = useRead(requests.getModelVersion(name ?? '', served ?? 0), {
    isOff: name === undefined || served === undefined,
  })
  const pinned = version === '' ? null : Number(version)
  const ofModel = versions.items.filter((each) => each.name === name && each.archived_at === null)
  return (
    <Page title={t('predict.title')}>
      {versions.data !== undefined && lines.length === 0 ? (
        <div className={styles['none']}>
          <p>{t('predict.none')}</p>
          <LinkButton to="/train" look="main">
            {t('trainNew')}
          </LinkButton>
        </div>
      ) : (
        <>
          <div className={styles['choice']}>
            <Select
              label={t('predict.model')}
              value={name ?? null}
              choices={lines.map((each) => ({ value: each.name, label: each.name }))}
              onChange={(next) => changeSearch({ model: next, version: undefined, task: undefined })}
            />
            <Select
              label={common('column.version')}
              value={version}
              choices={[
                { value: '', label: t('predict.serving', { version: line?.serving?.version ?? '–' }) },
                ...ofModel.map((each) => ({
                  value: String(each.version),
                  label: t('version', each),
                  detail: each.aliases.join(', '),
                })),
              ]}
              onChange={setVersion}
            />
          </div>
          <Fault error={versions.error} onRetry={() => void versions.refetch()} />
          {line !== undefined && served === undefined ? (
            <p>{t('predict.noneServes')}</p>
          ) : (
            <Loaded from={model}>
              {(loaded) => (
                <Tabs
                  key={`${loaded.name} ${loaded.version}`}
                  label={t('predict.title')}
                  value={way}
                  onChange={setWay}
                  tabs={[
                    {
                      id: 'row',
                      title: t('predict.oneRow'),
                      content: () => <OneRow model={loaded} version={pinned} {...{ texts, setTexts }} />,
                    },
                    {
                      id: 'rows',
                      title: t('predict.pasted'),
                      content: () => <PastedRows model={loaded} version={pinned} {...{ text, setText }} />,
                    },
                    {
                      id: 'data',
                      title: t('predict.whole'),
                      content: () => <WholeDataset model={loaded} version={pinned} />,
                    },
                  ]}
                />
              )}
            </Loaded>
          )}
        </>
      )}
    </Page>
  )
}
