import type { ModelRouteView, ModelTrafficBody, ModelView } from '@celeriac/contracts/http'
import { Split } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { Select, TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Card } from '../../ui/page.tsx'
import styles from './model.module.css'
import { SwitchButton } from './switch-button.tsx'
import { useIsComparing, VersionDiff } from './version-diff.tsx'

/** Who answers requests that name no version. */
export function Traffic({ route, versions }: TrafficProps) {
  const { t } = useTranslation('models')
  const { percent } = useFormats()
  const { primary, canary, shadow } = route
  const parts = [
    ...(primary === null ? [] : [{ ...primary, kind: 'primary' as const }]),
    ...(canary === null ? [] : [{ ...canary, kind: 'canary' as const }]),
  ].filter(({ percent: share }) => share > 0)
  return (
    <Card title={t('traffic.title')} actions={<SetTraffic route={route} versions={versions} />}>
      <div className={styles['traffic']}>
        {parts.map(({ kind, version, percent: share }) => (
          <div key={kind} data-kind={kind} style={{ flexGrow: share }}>
            {t(`traffic.${kind}`, { version, share: percent(share / 100) })}
          </div>
        ))}
      </div>
      {shadow !== null && (
        <p>{t('traffic.shadow', { version: shadow.version, share: percent(shadow.percent / 100) })}</p>
      )}
    </Card>
  )
}

interface Share {
  /** Empty: none. */
  readonly version: string
  readonly percent: string
}

const shareOf = (share: ModelRouteView['canary']): Share =>
  share === null
    ? { version: '', percent: '10' }
    : { version: String(share.version), percent: String(share.percent) }

const wantedOf = ({ version, percent }: Share): ModelTrafficBody['canary'] =>
  version === '' ? null : { version: Number(version), percent: Number(percent) }

const isShare = ({ version, percent }: Share): boolean =>
  version === '' || (percent.trim() !== '' && Number(percent) >= 0 && Number(percent) <= 100)

function SetTraffic({ route, versions }: TrafficProps) {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const [canary, setCanary] = useState(() => shareOf(route.canary))
  const [shadow, setShadow] = useState(() => shareOf(route.shadow))
  const move = { name: route.name, from: route.primary?.version, to: wantedOf(canary)?.version }
  const isComparing = useIsComparing(move)
  const choices = [
    { value: '', label: common('none') },
    ...versions
      .filter(({ archived_at: archived }) => archived === null)
      .map(({ version, aliases }) => ({
        value: String(version),
        label: t('version', { version }),
        detail: aliases.join(', '),
      })),
  ]
  const fields = (kind: 'canary' | 'shadow', share: Share, set: (share: Share) => void) => (
    <div className={styles['share']}>
      <Select
        label={t(`traffic.${kind}Label`)}
        hint={t(`traffic.${kind}Hint`)}
        value={share.version}
        choices={choices}
        onChange={(version) => set({ ...share, version })}
      />
      <TextField
        label={t('traffic.percent')}
        value={share.percent}
        isDisabled={share.version === ''}
        fault={isShare(share) ? null : t('traffic.noPercent')}
        onChange={(percent) => set({ ...share, percent })}
      />
    </div>
  )
  return (
    <SwitchButton
      name={route.name}
      label={t('traffic.set')}
      confirm={common('action.apply')}
      icon={Split}
      title={t('traffic.setTitle', { name: route.name })}
      meaning={t('traffic.meaning')}
      isIncomplete={!isShare(canary) || !isShare(shadow) || isComparing}
      onOpen={() => {
        setCanary(shareOf(route.canary))
        setShadow(shareOf(route.shadow))
      }}
      act={(options) =>
        api.setModelTraffic(route.name, { canary: wantedOf(canary), shadow: wantedOf(shadow) }, options)
      }
    >
      {fields('canary', canary, setCanary)}
      {fields('shadow', shadow, setShadow)}
      <VersionDiff {...move} />
    </SwitchButton>
  )
}

export interface TrafficProps {
  readonly route: ModelRouteView
  readonly versions: readonly ModelView[]
}
