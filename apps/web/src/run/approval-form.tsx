import type { ApprovalView } from '@celeriac/contracts/http'
import { roundFigures } from '@celeriac/core'
import { Check, X } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../api/client.ts'
import { useChange, useRead } from '../api/queries.ts'
import { useWhyNotInTeam } from '../api/session.ts'
import { Button } from '../ui/button.tsx'
import { Fault } from '../ui/fault.tsx'
import { TextField } from '../ui/fields.tsx'
import { Row } from '../ui/page.tsx'
import styles from './approval-form.module.css'

export type Question = Pick<ApprovalView, 'run_id' | 'operator_id' | 'attempt' | 'message' | 'role' | 'team'>

interface ApprovalFormProps {
  readonly question: Question
  /** The question has ended. The form keeps its height, and says who decided. */
  readonly isClosed?: boolean
}

/** Give it the attempt as key. The decision names that attempt, so it cannot answer a question that a rerun asks. */
export function ApprovalForm({ question, isClosed = false }: ApprovalFormProps) {
  const { t } = useTranslation('runs')
  const { run_id: run, operator_id: operator, attempt, message, role } = question
  const whyNot = useWhyNotInTeam(role, question.team)
  const [comment, setComment] = useState('')
  const decide = useChange(
    (method: 'approveOperator' | 'rejectOperator') =>
      api[method](run, operator, { attempt, ...(comment.trim() !== '' && { comment: comment.trim() }) }),
    'runs',
    'approvals',
  )
  const isOver = isClosed || decide.error?.code === 'CONFLICT_OPERATOR_STATE'
  const isDisabled = isOver || decide.isPending || decide.isSuccess
  return (
    <div
      className={styles['approval']}
      data-closed={isOver || undefined}
      role="group"
      aria-label={t('approval.of', { operator })}
    >
      <p className={styles['question']} title={message ?? undefined}>
        {roundFigures(message ?? t('approval.noQuestion'))}
      </p>
      <TextField
        label={t('approval.comment')}
        lines={2}
        value={comment}
        isDisabled={isDisabled || whyNot !== null}
        onChange={setComment}
      />
      <Row>
        <Button
          look="main"
          icon={Check}
          {...{ whyNot, isDisabled }}
          onPress={() => decide.mutate('approveOperator')}
        >
          {t('approval.approve')}
        </Button>
        <Button
          look="danger"
          icon={X}
          {...{ whyNot, isDisabled }}
          onPress={() => decide.mutate('rejectOperator')}
        >
          {t('approval.reject')}
        </Button>
        {whyNot !== null && <span className="hint">{whyNot}</span>}
      </Row>
      <p className={styles['outcome']} aria-live="polite">
        {isOver ? (
          <Outcome question={question} />
        ) : (
          decide.data?.is_applied === false && <span title={t('approval.sent')}>{t('approval.sent')}</span>
        )}
      </p>
      {decide.error?.code !== 'CONFLICT_OPERATOR_STATE' && <Fault error={decide.error} />}
    </div>
  )
}

function Outcome({ question }: ApprovalFormProps) {
  const { t } = useTranslation('runs')
  const { data } = useRead(requests.getOperator(question.run_id, question.operator_id))
  // After a rerun, the operator has the answer to another question.
  const task = data?.attempt === question.attempt ? data : undefined
  const isApproved = task?.state === 'succeeded'
  const { by, comment } = (isApproved ? task.values : task?.error?.details) ?? {}
  if (typeof by !== 'string') return t('approval.ended')
  const who = t(isApproved ? 'approval.approvedBy' : 'approval.rejectedBy', { by })
  const text = typeof comment === 'string' ? `${who}: ${comment}` : who
  return (
    <strong data-tone={isApproved ? 'good' : 'bad'} title={text}>
      {text}
    </strong>
  )
}
