import type { OperatorTaskView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { ApprovalForm } from '../../run/approval-form.tsx'
import { countFinal, isFinalOperator } from '../../run/run-changes.ts'
import { useFormats, When } from '../../ui/format.tsx'
import { Facts } from '../../ui/page.tsx'
import styles from './run.module.css'

interface OperatorWaitProps {
  readonly run: string
  readonly operator: OperatorTaskView
}

/** Shows an operator's wait. An open approval can be decided here. */
export function OperatorWait({ run, operator }: OperatorWaitProps) {
  const { t } = useTranslation('runs')
  const { id, state, attempt, wait, child_run_id: child } = operator
  if (operator.waits_for_lock !== undefined) return <p>{t('wait.lock', { lock: operator.waits_for_lock })}</p>
  if (wait === undefined || wait.kind === 'items') return null
  // Between two waits, a polled operator is queued or running.
  const isOpen = !isFinalOperator(state)
  const isAsking = wait.kind === 'approval' && state === 'waiting'
  const time = (at: string | null): ReactNode => at && <When at={at} />
  const facts: readonly (readonly [string, ReactNode])[] = [
    [t(isOpen ? 'wait.for' : 'wait.waitedFor'), t(`wait.kinds.${wait.kind}`)],
    [t('wait.child'), child && <RunLink key="child" run={child} />],
    [t('wait.until'), time(wait.until)],
    [t('wait.nextPoll'), time(wait.next_poll_at)],
    [t('wait.deadline'), isOpen ? time(wait.deadline_at) : null],
    [t('wait.role'), wait.role],
    [t('wait.polls'), wait.polls > 0 ? wait.polls : null],
    [t(wait.kind === 'approval' ? 'wait.question' : 'wait.note'), isAsking ? null : wait.note],
  ]
  return (
    <>
      {isAsking && (
        <ApprovalForm
          key={attempt}
          question={{
            run_id: run,
            operator_id: id,
            attempt,
            message: wait.note,
            role: wait.role ?? 'editor',
          }}
        />
      )}
      <Facts facts={facts.filter(([, value]) => value !== null && value !== undefined)} />
    </>
  )
}

export const RunLink = ({ run }: { readonly run: string }) => (
  <Link to="/runs/$run" params={{ run }} title={run}>
    {run.slice(0, 13)}
  </Link>
)

/** One line for a table: why it failed, what it waits for, or how far it is. */
export function StatusLine({ operator }: { readonly operator: OperatorTaskView }) {
  const { t } = useTranslation('runs')
  const { error, progress, skipped, state, wait, items } = operator
  if (error !== null)
    return (
      <span className={styles['badText']}>
        {operator.allow_failure === true && `${t('failure.allowedShort')} `}
        {error.message.split('\n')[0]?.slice(0, 160)}
      </span>
    )
  if (skipped !== null) return skipped
  if (operator.waits_for_lock !== undefined) return t('wait.lock', { lock: operator.waits_for_lock })
  if (items?.total != null) return t('items.progress', { done: countFinal(items.counts), total: items.total })
  if (state === 'waiting' && wait !== undefined)
    return wait.until === null ? (
      [t(`wait.kinds.${wait.kind}`), wait.note?.slice(0, 160)].filter(Boolean).join(': ')
    ) : (
      <>
        {t('wait.until')} <When at={wait.until} />
      </>
    )
  return state === 'succeeded' || progress === null ? '' : <Progress {...progress} />
}

/** A component of its own, so that only the rows that show numbers pay for making their formats. */
function Progress({ current, total, message }: NonNullable<OperatorTaskView['progress']>) {
  const { number } = useFormats()
  return total > 0 ? `${number(current)} / ${number(total)} ${message}` : message
}
