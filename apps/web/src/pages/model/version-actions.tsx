import type { ModelRouteView, ModelView } from '@celeriac/contracts/http'
import { championAlias } from '@celeriac/core'
import { Archive, ArchiveRestore, Crown, Ellipsis, Sparkles, Tag as TagIcon, Trash2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useWhyNotInTeam } from '../../api/session.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Button } from '../../ui/button.tsx'
import { LinkButton, saveFile } from '../../ui/link-button.tsx'
import { TextField } from '../../ui/fields.tsx'
import { MenuButton } from '../../ui/menu.tsx'
import { RegisterDialog } from '../models/register-dialog.tsx'
import { RollBack } from './roll-back.tsx'
import { ServingFindings } from './serving-findings.tsx'
import { SwitchButton } from './switch-button.tsx'
import { useIsComparing, VersionDiff } from './version-diff.tsx'

interface VersionActionsProps {
  readonly model: ModelView
  readonly route: ModelRouteView
}

/** The buttons of a version. Rare actions are in a menu, and those that cannot apply are hidden. */
export function VersionActions({ model, route }: VersionActionsProps) {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const { name, version, aliases, archived_at: archived } = model
  const [alias, setAlias] = useState('')
  // A question closes if the page moves to another version, as after somebody else's promotion.
  const [question, setQuestion] = useState<{ id: string | null; version: number }>()
  const asked = question?.version === version ? question.id : null
  const ask = (id: string | null): void => setQuestion({ id, version })
  const mayEdit = useWhyNotInTeam('editor', model.team) === null
  const mayDelete = useWhyNotInTeam('admin', model.team) === null
  const promotion = { name, from: route.primary?.version, to: version }
  // A new alias has no callers yet, so it is compared with the serving version too.
  const holder = Object.entries(route.aliases).find(([each]) => each === alias.trim())?.[1]
  const aliasMove = { ...promotion, from: holder ?? promotion.from }
  const [isComparingPromotion, isComparingAlias] = [useIsComparing(promotion), useIsComparing(aliasMove)]
  const what = { name, version }
  const dialog = (id: string) => ({ isOpen: asked === id, onClose: () => ask(null) })
  const dialogOf = (action: 'promote' | 'alias' | 'archive' | 'restore') => ({
    ...dialog(action),
    label: t(`${action}.button`),
    title: t(`${action}.title`, what),
    meaning: t(`${action}.meaning`),
  })
  const isActive = archived === null
  const entry = (id: string, label: string, applies: boolean) => ({
    id,
    label,
    isHidden: !mayEdit || !applies,
    act() {
      setAlias('')
      ask(id)
    },
  })
  const items = [
    entry('rollback', t('rollback.button'), route.rollback_version !== undefined),
    entry('upload', t('register.version'), true),
    entry('alias', t('alias.button'), isActive),
    ...aliases.map((each) => entry(`remove ${each}`, t('alias.remove', { alias: each }), true)),
    {
      id: 'download',
      label: common('action.download'),
      act: () => saveFile(api.urlOf(requests.downloadModelVersion(name, version))),
    },
    entry('archive', t('archive.button'), isActive && aliases.length === 0),
    entry('restore', t('restore.button'), !isActive),
    entry('delete', common('action.delete'), !isActive && mayDelete),
  ]
  const search = { model: name, version: version === promotion.from ? undefined : String(version) }
  return (
    <>
      {mayEdit && isActive && !aliases.includes(championAlias) && (
        <Button icon={Crown} onPress={() => ask('promote')}>
          {t('promote.button')}
        </Button>
      )}
      {mayEdit && isActive && (
        <LinkButton to="/predict" search={{ ...search, way: 'data' }}>
          {t('predict.scoreData')}
        </LinkButton>
      )}
      {isActive && (
        <LinkButton to="/predict" search={search} icon={Sparkles} look="main">
          {t('train.ask')}
        </LinkButton>
      )}
      <MenuButton icon={Ellipsis} label={common('action.menu')} items={items} />
      {asked === 'upload' && <RegisterDialog model={name} onClose={() => ask(null)} />}
      <RollBack route={route} {...dialog('rollback')} />
      <SwitchButton
        name={name}
        {...dialogOf('promote')}
        icon={Crown}
        isIncomplete={isComparingPromotion}
        act={(options) => api.promoteModel(name, { version }, options)}
      >
        <ServingFindings model={model} />
        <VersionDiff {...promotion} />
      </SwitchButton>
      <SwitchButton
        name={name}
        {...dialogOf('alias')}
        icon={TagIcon}
        isIncomplete={!/\D/.test(alias.trim()) || isComparingAlias}
        act={(options) => api.setModelAlias(name, alias.trim(), { version }, options)}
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
          {...dialog(`remove ${each}`)}
          label={t('alias.remove', { alias: each })}
          icon={TagIcon}
          title={t('alias.removeTitle', { ...what, alias: each })}
          meaning={t('alias.removeMeaning')}
          act={(options) => api.removeModelAlias(name, each, options)}
          isDangerous
        />
      ))}
      <ActButton
        {...dialogOf('archive')}
        icon={Archive}
        act={() => api.archiveModelVersion(name, version)}
        changes="models"
      />
      <ActButton
        {...dialogOf('restore')}
        icon={ArchiveRestore}
        act={() => api.restoreModelVersion(name, version)}
        changes="models"
      />
      <ActButton
        label={common('action.delete')}
        icon={Trash2}
        title={t('delete.title', what)}
        meaning={t('delete.meaning')}
        {...dialog('delete')}
        act={() => api.deleteModelVersion(name, version)}
        changes="models"
        isDangerous
      />
    </>
  )
}
