import type { TaskCallView } from '@celeriac/contracts/http'
import { useNavigate } from '@tanstack/react-router'
import { Send } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../api/client.ts'
import { useChange, useRead } from '../api/queries.ts'
import { useWhyNot } from '../api/session.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Fault, Note } from '../ui/fault.tsx'
import { TextField } from '../ui/fields.tsx'
import { Stack } from '../ui/page.tsx'
import { ArgumentFields, checkArguments, toArgumentsBody, toArgumentTexts } from './argument-fields.tsx'
import { useReasonText } from './call-state.tsx'
import styles from './calls.module.css'
import { QueueField, SuggestField } from './suggest-field.tsx'

/** The fields that may stay empty, with their largest values. */
const limits = { countdown_s: 31_536_000, expires_s: 31_536_000, priority: 255 } as const
const optionKeys = Object.keys(limits) as readonly (keyof typeof limits)[]

/** With `like`, the form starts with the task, queue and arguments of that call. */
export function CallTaskButton({ like }: { readonly like?: TaskCallView }) {
  const { t } = useTranslation('tasks')
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <Button
        icon={Send}
        look={like ? 'plain' : 'main'}
        whyNot={useWhyNot('editor')}
        onPress={() => setOpen(true)}
      >
        {t(like ? 'send.again' : 'send.title')}
      </Button>
      {isOpen && <CallTaskDialog like={like} onClose={() => setOpen(false)} />}
    </>
  )
}

interface CallTaskDialogProps {
  readonly like: TaskCallView | undefined
  readonly onClose: () => void
}

function CallTaskDialog({ like, onClose }: CallTaskDialogProps) {
  const { t } = useTranslation('tasks')
  const navigate = useNavigate()
  const reasonText = useReasonText('refusal')
  const recent = useRead(requests.listTaskCalls({ limit: 200 })).data?.items ?? []
  const [name, setName] = useState(like?.name ?? '')
  const [typedQueue, setQueue] = useState(like?.queue ?? null)
  const [texts, setTexts] = useState(toArgumentTexts(like))
  const [options, setOptions] = useState({ countdown_s: '', expires_s: '', priority: '' })
  const [wasSubmitted, setSubmitted] = useState(false)
  const queue = typedQueue ?? recent.find((call) => call.name === name && call.queue !== null)?.queue ?? ''
  const send = useChange(() => {
    const given = optionKeys.filter((key) => options[key].trim() !== '')
    return api.callTask({
      name: name.trim(),
      queue: queue.trim() || undefined,
      ...toArgumentsBody(texts),
      ...Object.fromEntries(given.map((key) => [key, Number(options[key])])),
    })
  })

  const isValidOption = (key: keyof typeof limits): boolean =>
    /^\d*$/.test(options[key].trim()) && Number(options[key]) <= limits[key]
  const submit = (): void => {
    setSubmitted(true)
    const { args, kwargs } = checkArguments(texts)
    if (name.trim() === '' || !args || !kwargs || !optionKeys.every(isValidOption)) return
    send.mutate(undefined, {
      onSuccess: ({ id }) => void navigate({ to: '/tasks/$task', params: { task: id } }),
    })
  }
  const reason = send.error?.details['reason']
  const refusal = typeof reason === 'string' ? reasonText(reason, send.error?.message) : null
  const nameFault = wasSubmitted && name.trim() === '' ? t('send.noName') : null
  return (
    <Dialog
      title={t('send.title')}
      onClose={onClose}
      confirm={{ children: t('send.confirm'), isDisabled: send.isPending || send.isSuccess, onPress: submit }}
    >
      <Stack>
        <SuggestField
          label={t('field.task')}
          value={name}
          onChange={setName}
          suggestions={[...new Set(recent.flatMap((call) => call.name ?? []))].toSorted()}
          fault={reason === 'task_reserved' ? refusal : nameFault}
          input={{ autoFocus: true, required: true }}
        />
        {like !== undefined && !like.args_json && <Note tone="warn">{t('refusal.repr_incomplete')}</Note>}
        <ArgumentFields texts={texts} onChange={setTexts} showsFaults={wasSubmitted} />
        <QueueField
          label={t('field.queue')}
          hint={t('send.queueHint')}
          value={queue}
          onChange={setQueue}
          fault={reason === 'task_reserved' ? null : refusal}
        />
        <div className={styles['options']}>
          {optionKeys.map((key) => (
            <TextField
              key={key}
              label={t(`send.${key}`)}
              value={options[key]}
              onChange={(text) => setOptions({ ...options, [key]: text })}
              fault={isValidOption(key) ? null : t('send.notNumber', { most: limits[key] })}
            />
          ))}
        </div>
        <p className="hint">{t('send.unsigned')}</p>
        {refusal === null && <Fault error={send.error} />}
      </Stack>
    </Dialog>
  )
}
