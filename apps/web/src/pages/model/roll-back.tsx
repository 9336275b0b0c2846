import type { ModelRouteView } from '@celeriac/contracts/http'
import { Undo2 } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { SwitchButton } from './switch-button.tsx'
import { useIsComparing, VersionDiff } from './version-diff.tsx'

export function RollBack({
  route: { name, primary, rollback_version: to },
}: {
  readonly route: ModelRouteView
}) {
  const { t } = useTranslation('models')
  const move = { name, from: primary?.version, to }
  const isComparing = useIsComparing(move)
  return (
    <SwitchButton
      name={name}
      label={t('rollback.button')}
      icon={Undo2}
      title={t(move.to === undefined ? 'rollback.title' : 'rollback.titleTo', { name, version: move.to })}
      meaning={t('rollback.meaning')}
      whyNot={to === undefined ? t('rollback.none') : null}
      isIncomplete={isComparing}
      act={(options) => api.rollBackModel(name, options)}
    >
      <VersionDiff {...move} />
    </SwitchButton>
  )
}
