import type { ModelView } from '@celeriac/contracts/http'
import { championAlias } from '@celeriac/core'
import { Archive, ArchiveRestore, Crown, Tag as TagIcon, Trash2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { DownloadLink } from '../../ui/link-button.tsx'
import { TextField } from '../../ui/fields.tsx'
import { ServingFindings } from './serving-findings.tsx'
import { SwitchButton } from './switch-button.tsx'
import { useIsComparing, VersionDiff } from './version-diff.tsx'

/** What can be done to a version. What cannot says why, or is answered by the server with the reason. */
export function VersionActions({ model }: { readonly model: ModelView }) {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const { name, version, aliases, archived_at: archived } = model
  const [alias, setAlias] = useState('')
  const route = useRead(requests.getModelRoute(name)).data
  const promotion = { name, from: route?.primary?.version, to: version }
  // A new alias has no callers yet, so it is compared with the serving version too.
  const holder = Object.entries(route?.aliases ?? {}).find(([each]) => each === alias.trim())?.[1]
  const aliasMove = { ...promotion, from: holder ?? promotion.from }
  const [isComparingPromotion, isComparingAlias] = [useIsComparing(promotion), useIsComparing(aliasMove)]
  const what = { name, version }
  const textsOf = (action: 'promote' | 'alias' | 'archive' | 'restore') => ({
    label: t(`${action}.button`),
    title: t(`${action}.title`, what),
    meaning: t(`${action}.meaning`),
  })
  const whenArchived = archived === null ? null : t('isArchived')
  return (
    <>
      <SwitchButton
        name={name}
        {...textsOf('promote')}
        icon={Crown}
        whyNot={aliases.includes(championAlias) ? t('promote.isChampion') : whenArchived}
        isIncomplete={isComparingPromotion}
        act={(options) => api.promoteModel(name, { version }, options)}
      >
        <ServingFindings model={model} />
        <VersionDiff {...promotion} />
      </SwitchButton>
      <SwitchButton
        name={name}
        {...textsOf('alias')}
        icon={TagIcon}
        whyNot={whenArchived}
        isIncomplete={!/\D/.test(alias.trim()) || isComparingAlias}
        act={(options) => api.setModelAlias(name, alias.trim(), { version }, options)}
        onOpen={() => setAlias('')}
      >
        <ServingFindings model={model} />
        <TextField
          label={t('alias.name')}
          hint={t('alias.hint')}
          value={alias}
          onChange={setAlias}
          autoFocus
        />
        {holder !== undefined && holder !== version && <p>{t('alias.moves', { version: holder })}</p>}
        <VersionDiff {...aliasMove} />
      </SwitchButton>
      {aliases.map((each) => (
        <SwitchButton
          name={name}
          key={each}
          label={t('alias.remove', { alias: each })}
          icon={TagIcon}
          title={t('alias.removeTitle', { ...what, alias: each })}
          meaning={t('alias.removeMeaning')}
          act={(options) => api.removeModelAlias(name, each, options)}
          isDangerous
        />
      ))}
      <DownloadLink href={api.urlOf(requests.downloadModelVersion(name, version))}>
        {common('action.download')}
      </DownloadLink>
      {archived === null ? (
        <ActButton
          {...textsOf('archive')}
          icon={Archive}
          whyNot={aliases.length > 0 ? t('archive.inUse', { aliases: aliases.join(', ') }) : null}
          act={() => api.archiveModelVersion(name, version)}
          changes="models"
        />
      ) : (
        <ActButton
          {...textsOf('restore')}
          icon={ArchiveRestore}
          act={() => api.restoreModelVersion(name, version)}
          changes="models"
        />
      )}
      <ActButton
        label={common('action.delete')}
        icon={Trash2}
        title={t('delete.title', what)}
        meaning={t('delete.meaning')}
        role="admin"
        whyNot={archived === null ? t('delete.notArchived') : null}
        act={() => api.deleteModelVersion(name, version)}
        changes="models"
        isDangerous
      />
    </>
  )
}
