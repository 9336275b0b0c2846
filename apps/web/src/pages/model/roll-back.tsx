import type { ModelRouteView } from '@celeriac/contracts/http'
import { Undo2 } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import type { ActButtonProps } from '../../ui/act-button.tsx'
import { SwitchButton } from './switch-button.tsx'
import { useIsComparing, VersionDiff } from './version-diff.tsx'

export function RollBack({
  route: { name, primary, rollback_version: to },
  ...dialog
}: Pick<ActButtonProps, 'isOpen' | 'onClose'> & {
  readonly route: ModelRouteView
}) {
  const { t } = useTranslation('models')
  const move = { name, from: primary?.version, to }
  const isComparing = useIsComparing(move)
  return (
    <SwitchButton
      {...dialog}
      name={name}
      label={t('rollback.button')}
      icon={Undo2}
      title={t(move.to === undefined ? 'rollback.title' : 'rollback.titleTo', { name, version: move.to })}
      meaning={t('rollback.meaning')}
      isIncomplete={isComparing}
      act={(options) => api.rollBackModel(name, options)}
    >
      <VersionDiff {...move} />
    </SwitchButton>
  )
}
