import type { CallOptions } from '@celeriac/client'
import type { ModelStateView } from '@celeriac/contracts/http'
import { useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { ActButton, type ActButtonProps } from '../../ui/act-button.tsx'
import { Note } from '../../ui/fault.tsx'
import { Checkbox } from '../../ui/fields.tsx'

interface SwitchButtonProps extends Omit<ActButtonProps, 'act' | 'changes'> {
  readonly name: string
  readonly act: (options: CallOptions) => Promise<ModelStateView>
}

/** Changes a model's aliases or traffic. The change waits for workers to load the version, and closing the dialog cancels it. */
export function SwitchButton({ name, act, children, ...props }: SwitchButtonProps) {
  const { t } = useTranslation('models')
  const [now, setNow] = useState(false)
  const [warnings, setWarnings] = useState<readonly string[]>([])
  const request = useRef<AbortController>(null)
  const send = async (): Promise<void> => {
    request.current = new AbortController()
    setWarnings((await act({ now, signal: request.current.signal })).warnings ?? [])
  }
  const reset = (): void => {
    request.current?.abort()
    setNow(false)
    props.onClose?.()
  }
  return (
    <>
      <ActButton
        {...props}
        act={send}
        changes="models"
        onClose={reset}
        progress={!now && <Progress name={name} />}
      >
        {children}
        <Checkbox label={t('switch.now')} isSelected={now} onChange={setNow} />
      </ActButton>
      {warnings.length > 0 && (
        <Note tone="warn">{t('switch.warnings', { warnings: warnings.join('. ') })}</Note>
      )}
    </>
  )
}

function Progress({ name }: { readonly name: string }) {
  const { t } = useTranslation('models')
  const loading = useRead(requests.getModelRoute(name), { everyMs: 1_000 }).data?.loading
  return <Note tone="wait">{loading ? t('switch.loading', loading) : t('switch.waiting')}</Note>
}
