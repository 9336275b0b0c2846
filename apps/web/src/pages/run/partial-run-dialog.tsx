import type { RunPlanView, RunView, SubmittedRunView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { api, requests, type ApiError } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Stack } from '../../ui/page.tsx'

export const runParts = ['from', 'to', 'only'] as const
export type RunPart = (typeof runParts)[number]

export interface PartialRunDialogProps {
  readonly run: RunView
  readonly operatorId: string
  readonly part: RunPart
  readonly onClose: () => void
}

/** Shows the plan of a new run of the DAG's newest version that takes its inputs from `run`, and starts it. */
export function PartialRunDialog({ run, operatorId, part, onClose }: PartialRunDialogProps) {
  const { t } = useTranslation('runs')
  const navigate = useNavigate()
  const request = { [part]: operatorId, reuse: run.id, draft: run.is_draft }
  const plan = useQuery<RunPlanView, ApiError>({
    queryKey: [requests.planDagRun(run.dag_id).path, request],
    queryFn: () => api.planDagRun(run.dag_id, request),
    gcTime: 0,
  })
  const start = useChange(() => api.runDag(run.dag_id, request), 'runs')
  const onSuccess = ({ id }: SubmittedRunView): void => {
    onClose()
    void navigate({ to: '/runs/$run', params: { run: id } })
  }
  return (
    <Dialog
      title={t(`part.${part}`)}
      onClose={onClose}
      actions={
        <Button
          look="main"
          isDisabled={!plan.isSuccess || start.isPending}
          onPress={() => start.mutate(undefined, { onSuccess })}
        >
          {t('part.start')}
        </Button>
      }
    >
      <Stack>
        <p>{t('part.about')}</p>
        <Fault error={plan.error ?? start.error} />
        {(['run', 'take', 'leave_out'] as const).map((action) => {
          const names = (plan.data?.operators ?? [])
            .filter((operator) => operator.action === action)
            .map(({ id, changes }) =>
              changes.length === 0
                ? id
                : t('part.changed', { id, fields: changes.map(({ field }) => field).join(', ') }),
            )
          return (
            names.length > 0 && (
              <p key={action}>
                <strong>{t(`part.${action}`)}</strong> {names.join(', ')}
              </p>
            )
          )
        })}
      </Stack>
    </Dialog>
  )
}
