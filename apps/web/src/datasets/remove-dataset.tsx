import type { DatasetView } from '@celeriac/contracts/http'
import { Trash2 } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../api/client.ts'
import { useWhyNotInTeam } from '../api/session.ts'
import { ActButton } from '../ui/act-button.tsx'

export interface RemoveDatasetProps {
  readonly dataset: DatasetView
  readonly isShort?: boolean
  /** Leaves the page of what is gone, before anything is read again. */
  readonly onRemoved?: () => Promise<void>
}

export function RemoveDataset({
  dataset: { id, name, team },
  isShort = false,
  onRemoved,
}: RemoveDatasetProps) {
  const { t } = useTranslation('data')
  if (useWhyNotInTeam('editor', team) !== null) return null
  return (
    <ActButton
      label={t('remove.button')}
      icon={Trash2}
      title={t('remove.title', { name })}
      meaning={t('remove.meaning')}
      act={async () => {
        await api.deleteDataset(id)
        await onRemoved?.()
      }}
      changes="datasets"
      isDangerous
      isShort={isShort}
    />
  )
}
