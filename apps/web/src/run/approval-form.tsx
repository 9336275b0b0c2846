import type { ApprovalView } from '@celeriac/contracts/http'
import { Check, X } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../api/client.ts'
import { useChange } from '../api/queries.ts'
import { useWhyNot } from '../api/session.ts'
import { Button } from '../ui/button.tsx'
import { Fault, Note } from '../ui/fault.tsx'
import { TextField } from '../ui/fields.tsx'
import { Row } from '../ui/page.tsx'
import styles from './approval-form.module.css'

export type Question = Pick<ApprovalView, 'run_id' | 'operator_id' | 'attempt' | 'message' | 'role'>

/** Give it the attempt as key. The decision names that attempt, so it cannot answer a question that a rerun asks. */
export function ApprovalForm({ question }: { readonly question: Question }) {
  const { t } = useTranslation('runs')
  const { run_id: run, operator_id: operator, attempt, message, role } = question
  const whyNot = useWhyNot(role)
  const [comment, setComment] = useState('')
  const decide = useChange(
    (method: 'approveOperator' | 'rejectOperator') =>
      api[method](run, operator, { attempt, ...(comment.trim() !== '' && { comment: comment.trim() }) }),
    'runs',
    'approvals',
  )
  const isDisabled = decide.isPending || decide.isSuccess
  return (
    <div className={styles['approval']} role="group" aria-label={t('approval.of', { operator })}>
      <p className={styles['question']}>{message ?? t('approval.noQuestion')}</p>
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
      <Fault error={decide.error} />
      {decide.data?.is_applied === false && <Note>{t('approval.sent')}</Note>}
    </div>
  )
}
