import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { ApprovalForm } from '../../run/approval-form.tsx'
import { Fault } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { More } from '../../ui/loaded.tsx'
import { Card, Facts, Page, Stack } from '../../ui/page.tsx'

/** Every approval that waits for a decision, oldest first. */
export function ApprovalsPage() {
  const { t } = useTranslation(['runs', 'common'])
  const approvals = usePages(requests.listApprovals({ limit: 20 }), { everyMs: 5_000 })
  return (
    <Page title={t('common:nav.approvals')}>
      <Fault error={approvals.error} />
      {approvals.isPending && <p role="status">{t('common:loading')}</p>}
      {approvals.isSuccess && approvals.items.length === 0 && <p className="muted">{t('approval.none')}</p>}
      {approvals.items.map((approval) => {
        const { run_id: run, operator_id: operator } = approval
        return (
          <Card
            key={`${run} ${operator} ${approval.attempt}`}
            title={`${approval.dag_name} · ${operator}`}
            actions={
              <Link to="/runs/$run" params={{ run }} search={{ operator }}>
                {t('approval.openRun')}
              </Link>
            }
          >
            <Stack>
              <Facts
                facts={[
                  [t('wait.since'), <When key="since" at={approval.since} />],
                  [t('wait.deadline'), <When key="deadline" at={approval.deadline_at} />],
                  [t('wait.role'), approval.role],
                ]}
              />
              <ApprovalForm question={approval} />
            </Stack>
          </Card>
        )
      })}
      <More of={approvals} isCompact />
    </Page>
  )
}
