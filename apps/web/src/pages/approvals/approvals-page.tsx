import type { ApprovalView } from '@celeriac/contracts/http'
import type { ReactNode } from 'react'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { usePages } from '../../api/queries.ts'
import { ApprovalForm } from '../../run/approval-form.tsx'
import { Fault } from '../../ui/fault.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { More } from '../../ui/loaded.tsx'
import { Card, Facts, Grid, Page, Stack } from '../../ui/page.tsx'
import { Owner } from '../../app/teams.tsx'
import { Tag } from '../../ui/tag.tsx'
import { valueText } from '../../run/parameters.ts'
import { spellValues } from '../../run/start/run-values.ts'
import { StartedBy } from '../../run/started-by.tsx'
import { useSteadyRows } from '../../ui/steady-rows.ts'
import styles from './approvals.module.css'

const keyOf = ({ run_id: run, operator_id: operator, attempt }: ApprovalView): string =>
  `${run} ${operator} ${attempt}`

/** Every approval that waits for a decision, oldest first. One click decides, so no card moves while the page is open. */
export function ApprovalsPage() {
  const { t } = useTranslation(['runs', 'common'])
  const approvals = usePages(requests.listApprovals({ limit: 20 }), { everyMs: 5_000 })
  const cards = useSteadyRows(approvals.items, keyOf, true)
  return (
    <Page title={t('common:nav.approvals')}>
      {approvals.isPending && <p role="status">{t('common:loading')}</p>}
      {cards.map(({ key, row, isGone }) => (
        <Approval key={key} approval={row} isClosed={isGone} />
      ))}
      {approvals.isSuccess && approvals.items.length === 0 && <p className="muted">{t('approval.none')}</p>}
      <Fault error={approvals.error} />
      <More of={approvals} isCompact />
    </Page>
  )
}

function Approval({ approval, isClosed }: { readonly approval: ApprovalView; readonly isClosed: boolean }) {
  const { t } = useTranslation('runs')
  const { short } = useFormats()
  const { run_id: run, operator_id: operator, deadline_at: deadline, context, parent } = approval
  const values = Object.entries(spellValues(context))
  const facts: readonly (readonly [string, ReactNode])[] = [
    [t('fact.by'), <StartedBy key="by" by={approval.submitted_by} />],
    [t('approval.due'), context && short(context.due_at)],
    [
      t('approval.calledBy'),
      parent && (
        <Link
          key="parent"
          to="/runs/$run"
          params={{ run: parent.run_id }}
          search={{ operator: parent.operator_id }}
        >
          {t('origin.parent', { operator: parent.operator_id })}
        </Link>
      ),
    ],
    [t('wait.since'), <When key="since" at={approval.since} />],
    [t('wait.deadline'), deadline && <When key="deadline" at={deadline} />],
    [t('wait.role'), approval.role],
  ]
  return (
    <Card
      title={`${approval.dag_name} · ${operator}`}
      actions={
        <Link to="/runs/$run" params={{ run }} search={{ operator }}>
          {t('approval.openRun')}
        </Link>
      }
    >
      <Grid>
        <Stack>
          {approval.is_draft && (
            <p>
              <Tag tone="warn">{t('approval.draft')}</Tag>
            </p>
          )}
          {values.length > 0 && (
            <ul className={styles['values']}>
              {values.map(([name, value]) => (
                <li key={name}>
                  {name} = <strong>{valueText(value)}</strong>
                </li>
              ))}
            </ul>
          )}
          <Facts facts={facts.filter(([, value]) => Boolean(value))} />
          <Owner team={approval.team} />
        </Stack>
        <ApprovalForm question={approval} isClosed={isClosed} />
      </Grid>
    </Card>
  )
}
