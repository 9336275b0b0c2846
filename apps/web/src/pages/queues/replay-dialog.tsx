import type { ParkedReplayView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { Note } from '../../ui/fault.tsx'
import { Table } from '../../ui/table.tsx'
import { ReportingDialog } from '../workers/reporting-dialog.tsx'

export interface ReplayChoice {
  /** Null: all parked messages. */
  readonly ids: readonly string[] | null
  readonly count: number
}

type Failure = Exclude<ParkedReplayView['items'][number]['outcome'], 'replayed'>

export function ReplayDialog({
  ids,
  count,
  onClose,
}: ReplayChoice & { readonly onClose: (hasActed: boolean) => void }) {
  const { t } = useTranslation('fleet')
  return (
    <ReportingDialog
      title={t('replay.title')}
      confirm={t('replay.confirm', { count })}
      act={
        count === 0 ? null : () => api.replayParkedMessages(ids === null ? { all: true } : { ids: [...ids] })
      }
      report={(answer) => <ReplayReport {...answer} isAll={ids === null} />}
      onClose={onClose}
    >
      <p>{t('replay.meaning', { count })}</p>
      <p>{t('replay.fixFirst')}</p>
    </ReportingDialog>
  )
}

function ReplayReport({
  items,
  replayed,
  unseen,
  complete,
  isAll,
}: ParkedReplayView & { readonly isAll: boolean }) {
  const { t } = useTranslation('fleet')
  const failures = new Map<string, { queue: string; outcome: Failure; count: number }>()
  for (const { queue, outcome } of items) {
    const key = `${outcome} ${queue}`
    if (outcome !== 'replayed')
      failures.set(key, { queue, outcome, count: (failures.get(key)?.count ?? 0) + 1 })
  }
  return (
    <>
      <Note tone={failures.size === 0 ? 'good' : 'warn'}>
        {failures.size === 0
          ? t('replay.done', { count: replayed })
          : t('replay.partly', { replayed, count: items.length })}
      </Note>
      {!complete && <Note tone="warn">{t('replay.incomplete')}</Note>}
      {isAll && unseen > 0 && <Note tone="warn">{t('replay.unseen', { count: unseen })}</Note>}
      {failures.size > 0 && (
        <Table
          label={t('replay.failures')}
          rows={[...failures.values()]}
          columns={[
            { title: t('replay.failures'), align: 'end', cell: ({ count }) => count },
            { title: t('column.queue'), cell: ({ queue }) => queue || '–' },
            { title: t('parked.reason'), cell: ({ outcome }) => t(`replay.outcomes.${outcome}`) },
          ]}
        />
      )}
    </>
  )
}
