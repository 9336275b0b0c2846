import type { TaskCallView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import {
  ArgumentFields,
  checkArguments,
  toArgumentsBody,
  toArgumentTexts,
} from '../../calls/argument-fields.tsx'
import { useReasonText } from '../../calls/call-state.tsx'
import { previewChange } from '../../calls/change-calls.ts'
import { RetryWarnings } from '../../calls/outcome-groups.tsx'
import { QueueField, useTaskQueues } from '../../calls/suggest-field.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Checkbox } from '../../ui/fields.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'

/** The refusals that a field of this dialog can lift. */
const needArguments = ['repr_only', 'repr_incomplete', 'no_message', 'sensitive']
const needDetach = ['chord_member', 'part_of_call', 'part_of_run']

export interface RetryDialogProps {
  readonly call: TaskCallView
  readonly onClose: () => void
}

/** A dry run finds out what the retry needs, so that the dialog can ask for it instead of failing. */
export function RetryDialog({ call, onClose }: RetryDialogProps) {
  const { t } = useTranslation('tasks')
  const navigate = useNavigate()
  const reasonText = useReasonText('refusal')
  const preview = useQuery({
    queryKey: ['task-retry-preview', call.id],
    async queryFn() {
      const check = async (detach: boolean) => {
        const options = { fromRepr: false, detach, terminate: false, queue: call.queue ?? 'any' }
        return (await previewChange({ action: 'retry', ids: [call.id] }, options)).items[0]
      }
      const first = await check(false)
      // A call that must be detached may need its arguments too.
      return needDetach.includes(first?.reason ?? '')
        ? { outcome: await check(true), detachReason: first?.reason }
        : { outcome: first, detachReason: null }
    },
    staleTime: Infinity,
    gcTime: 0,
  })
  const { outcome, detachReason } = preview.data ?? {}
  const reason = outcome?.reason ?? null
  const isRebuilt = needArguments.includes(reason ?? '')
  const mustDetach = Boolean(detachReason)
  const isPossible = outcome !== undefined && (reason === null || isRebuilt)

  const [isEditing, setEditing] = useState(false)
  const [texts, setTexts] = useState(toArgumentTexts(call))
  const [detach, setDetach] = useState(false)
  const [typedQueue, setQueue] = useState(call.queue)
  const [wasSubmitted, setSubmitted] = useState(false)
  const ofWorker = useTaskQueues().filter(({ workers }) => workers.includes(call.worker ?? ''))
  const queue = typedQueue ?? (ofWorker.length === 1 ? ofWorker[0]?.queue : null) ?? ''
  const hasArguments = isRebuilt || isEditing
  const retry = useChange(
    () =>
      api.retryTaskCall(call.id, {
        queue: queue.trim(),
        detach,
        ...(hasArguments && toArgumentsBody(texts)),
      }),
    'task-calls',
  )
  // Empty fields must not silently drop arguments that could not be copied into them.
  const lacksArguments = hasArguments && !call.args_json && `${texts.args}${texts.kwargs}`.trim() === ''
  const submit = (): void => {
    setSubmitted(true)
    const { args, kwargs } = checkArguments(texts)
    if (queue.trim() === '' || lacksArguments || (hasArguments && !(args && kwargs))) return
    retry.mutate(undefined, {
      onSuccess: ({ retried_as: id }) =>
        void navigate({ to: '/tasks/$task', params: { task: id ?? call.id } }),
    })
  }
  const refused = retry.error?.details['reason']
  const refusal = typeof refused === 'string' ? reasonText(refused, retry.error?.message) : null
  const isAboutQueue = typeof refused === 'string' && refused.startsWith('queue_')
  const queueFault = wasSubmitted && queue.trim() === '' ? t('refusal.queue_unknown') : null
  const explanation =
    reason === 'repr_only' ? t('retry.checkArguments') : reason && reasonText(reason, outcome?.message)
  return (
    <Dialog
      title={t('retry.oneTitle', { name: call.name ?? call.id })}
      onClose={onClose}
      confirm={{
        children: t('retry.one'),
        isDisabled: !isPossible || (mustDetach && !detach) || retry.isPending || retry.isSuccess,
        onPress: submit,
      }}
    >
      <Stack>
        <p>{t('retry.oneMeaning')}</p>
        {detachReason && <Note tone="warn">{reasonText(detachReason)}</Note>}
        <Loaded from={preview}>{() => explanation && <Note tone="warn">{explanation}</Note>}</Loaded>
        {isPossible && (
          <>
            {!isRebuilt && <Checkbox label={t('retry.edit')} isSelected={isEditing} onChange={setEditing} />}
            {isEditing && !call.args_json && <Note tone="warn">{t('refusal.repr_incomplete')}</Note>}
            {hasArguments && <ArgumentFields texts={texts} onChange={setTexts} showsFaults={wasSubmitted} />}
            {wasSubmitted && lacksArguments && <Note tone="warn">{t('retry.noArguments')}</Note>}
            <QueueField
              label={t('field.queue')}
              hint={call.queue === null ? t('retry.queueHint') : undefined}
              value={queue}
              onChange={setQueue}
              fault={isAboutQueue ? refusal : queueFault}
            />
            {(mustDetach || !isRebuilt) && (
              <Checkbox label={t('retry.detach')} isSelected={detach} onChange={setDetach} />
            )}
            {isRebuilt ? <p className="hint">{t('retry.alone')}</p> : <RetryWarnings items={[outcome]} />}
          </>
        )}
        {!isAboutQueue && <Fault error={refusal === null ? retry.error : new Error(refusal)} />}
      </Stack>
    </Dialog>
  )
}
