import { useQuery } from '@tanstack/react-query'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { RunImpact } from '../../run/again/run-impact.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'

interface RepairDialogProps {
  readonly schedule: string
  readonly onClose: () => void
}

/** Shows the plan of a repair and starts it. It stays open afterwards only if a run was refused or left. */
export function RepairDialog({ schedule, onClose }: RepairDialogProps) {
  const { t } = useTranslation('home')
  const plan = useQuery({
    queryKey: ['repair', schedule],
    queryFn: () => api.repairRuns({ schedule, dry_run: true }, { timeoutMs: null }),
    staleTime: Infinity,
    gcTime: 0,
  })
  const change = useChange(() => api.repairRuns({ schedule }, { timeoutMs: null }), 'attention')
  const { items = [], has_more: hasMore = false } = change.data ?? plan.data ?? {}
  const count = items.filter(({ refusal }) => refusal === undefined).length
  const start = (): void =>
    change.mutate(undefined, {
      onSuccess: (done) =>
        !done.has_more && done.items.every(({ refusal }) => refusal === undefined) && onClose(),
    })
  return (
    <Dialog
      title={t('repair.title', { name: schedule })}
      onClose={onClose}
      confirm={{
        children: t('repair.confirm', { count }),
        isDisabled: count === 0 || change.isPending || change.isSuccess,
        onPress: start,
      }}
    >
      <Stack>
        <p>{t(change.isSuccess ? 'repair.started' : 'repair.meaning')}</p>
        {hasMore && <Note tone="warn">{t('repair.more')}</Note>}
        <RunImpact plans={items} />
        <Fault error={change.error} />
        <Loaded from={plan}>
          {() => (
            <Table
              label={t('repair.runs')}
              rows={items}
              keyOf={({ run_id: id }) => id}
              columns={[
                { title: t('repair.dag'), cell: ({ dag_name: name }) => name },
                { title: t('repair.due'), cell: ({ due_at: at }) => <When at={at} /> },
                ...(count < items.length
                  ? [{ title: t('repair.refusal'), cell: (item: (typeof items)[number]) => item.refusal }]
                  : []),
              ]}
            />
          )}
        </Loaded>
      </Stack>
    </Dialog>
  )
}
