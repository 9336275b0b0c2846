import type { ChangedRunsView, RunView } from '@celeriac/contracts/http'
import { Ban, RotateCw } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNot } from '../api/session.ts'
import { Button } from '../ui/button.tsx'
import { BulkDialog } from './bulk-dialog.tsx'

export interface BulkActionsProps {
  readonly runs: readonly Pick<RunView, 'id' | 'state'>[]
  readonly only?: BulkWish['action']
  /** Called when the dialog closes after a change. */
  readonly onDone?: () => void
}

export interface BulkWish {
  readonly action: ChangedRunsView['action']
  /** Fixed when the dialog opens, because the list behind it keeps changing. */
  readonly ids: readonly string[]
  readonly succeededIds: readonly string[]
}

/** The buttons that rerun or cancel the selected runs. */
export function BulkActions({ runs, only, onDone }: BulkActionsProps) {
  const { t } = useTranslation('dags')
  const whyNot = useWhyNot('editor')
  const [wish, setWish] = useState<BulkWish | null>(null)
  const idsIn = (...states: readonly RunView['state'][]): string[] =>
    runs.filter(({ state }) => states.includes(state)).map(({ id }) => id)
  const [failedIds, succeededIds] = [idsIn('failed', 'cancelled'), idsIn('succeeded')]
  const choices = [
    { action: 'rerun', icon: RotateCw, ids: failedIds.length > 0 ? failedIds : succeededIds },
    { action: 'cancel', icon: Ban, ids: idsIn('queued', 'running') },
  ] as const
  return (
    <>
      {choices
        .filter(({ action }) => action === (only ?? action))
        .map(({ action, icon, ids }) => (
          <Button
            key={action}
            icon={icon}
            whyNot={whyNot ?? (ids.length === 0 ? t(`bulk.${action}.none`) : null)}
            onPress={() => setWish({ action, ids, succeededIds })}
          >
            {t(`bulk.${action}.button`, { count: ids.length })}
          </Button>
        ))}
      {wish !== null && (
        <BulkDialog
          {...wish}
          onClose={(hasChanged) => {
            setWish(null)
            if (hasChanged) onDone?.()
          }}
        />
      )}
    </>
  )
}
