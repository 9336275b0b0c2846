import { useMutation } from '@tanstack/react-query'
import { useRef, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { refresh } from '../../api/queries.ts'
import { Progress } from '../../ui/progress.tsx'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Stack } from '../../ui/page.tsx'

export interface ReportingDialogProps<Answer> {
  readonly title: string
  readonly confirm: string
  readonly isDangerous?: boolean
  /** Null while the form is not ready to be sent. */
  readonly act: (() => Promise<Answer>) | null
  readonly report: (answer: Answer) => ReactNode
  readonly onClose: (hasActed: boolean) => void
  readonly children: ReactNode
}

/** Asks before it acts, and then stays open with the outcome, because a part of the action may have failed. */
export function ReportingDialog<Answer>(props: ReportingDialogProps<Answer>) {
  const { title, confirm, isDangerous = false, act, report, children } = props
  const { t } = useTranslation('fleet')
  const { t: common } = useTranslation()
  // `isPending` comes one render too late for a double click.
  const isSent = useRef(false)
  const change = useMutation({
    mutationFn: (send: () => Promise<Answer>) => send(),
    onError: () => void (isSent.current = false),
    onSettled: () => void refresh('workers', 'worker-pauses', 'queues', 'parked-messages'),
  })
  const send = (): void => {
    if (act === null || isSent.current) return
    isSent.current = true
    change.mutate(act)
  }
  const close = (): void => props.onClose(isSent.current)
  if (change.isSuccess)
    return (
      <Dialog
        title={title}
        onClose={close}
        actions={
          <Button autoFocus onPress={close}>
            {common('action.close')}
          </Button>
        }
      >
        <Stack>{report(change.data)}</Stack>
      </Dialog>
    )
  return (
    <Dialog
      title={title}
      onClose={close}
      confirm={{
        children: confirm,
        look: isDangerous ? 'danger' : 'main',
        isDisabled: act === null,
        onPress: send,
      }}
    >
      <Stack>
        {children}
        {change.isPending && <Progress label={t('working')} share={null} />}
        <Fault error={change.error} />
      </Stack>
    </Dialog>
  )
}
