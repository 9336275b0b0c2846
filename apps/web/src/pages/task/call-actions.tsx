import type { TaskCallView } from '@celeriac/contracts/http'
import { Ban, RotateCw } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { refresh } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { retryableStates, unfinishedStates } from '../../calls/call-state.tsx'
import { CallTaskButton } from '../../calls/call-task-button.tsx'
import { ActButton } from '../../ui/act-button.tsx'
import { Button } from '../../ui/button.tsx'
import { Checkbox } from '../../ui/fields.tsx'
import { RetryDialog } from './retry-dialog.tsx'

export function CallActions({ call }: { readonly call: TaskCallView }) {
  const { t } = useTranslation('tasks')
  const whyNot = useWhyNot('editor')
  const [isRetrying, setRetrying] = useState(false)
  return (
    <>
      <CallTaskButton like={call} />
      {unfinishedStates.includes(call.state) && (
        <RevokeButton id={call.id} whyNot={call.run?.operator_id ? t('revoke.cancelRun') : null} />
      )}
      {retryableStates.includes(call.state) && call.retried_as === null && (
        <Button icon={RotateCw} look="main" whyNot={whyNot} onPress={() => setRetrying(true)}>
          {t('retry.one')}
        </Button>
      )}
      {isRetrying && <RetryDialog call={call} onClose={() => setRetrying(false)} />}
    </>
  )
}

export function RevokeButton({
  id,
  whyNot = null,
}: {
  readonly id: string
  readonly whyNot?: string | null
}) {
  const { t } = useTranslation('tasks')
  const [terminate, setTerminate] = useState(false)
  const revoke = async (): Promise<void> => {
    const { items } = await api.revokeTaskCalls({ ids: [id], terminate })
    await refresh('task-calls')
    if (items[0]?.outcome !== 'revoked') throw new Error(t('refusal.finished'))
  }
  return (
    <ActButton
      label={t('revoke.one')}
      icon={Ban}
      title={t('revoke.oneTitle')}
      meaning={t('revoke.meaning')}
      act={revoke}
      changes="tasks"
      whyNot={whyNot}
      isDangerous
    >
      <Checkbox label={t('revoke.terminateOne')} isSelected={terminate} onChange={setTerminate} />
    </ActButton>
  )
}
