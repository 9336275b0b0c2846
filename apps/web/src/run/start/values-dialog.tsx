import { useId, useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import type { ApiError } from '../../api/client.ts'
import { Dialog } from '../../ui/dialog.tsx'
import { Stack } from '../../ui/page.tsx'
import { valuesToSend, type Declaration, type RunValues } from './run-values.ts'
import { ValueFields } from './value-fields.tsx'

export interface ValuesDialogProps {
  readonly title: string
  readonly declared: readonly Declaration[]
  readonly given: RunValues
  readonly isDisabled: boolean
  readonly error: ApiError | null
  readonly onStart: (values: RunValues) => void
  readonly onClose: () => void
  /** More fields, below the values. */
  readonly children?: ReactNode
}

/** Asks for the values of a run. */
export function ValuesDialog(props: ValuesDialogProps) {
  const { title, declared, given, isDisabled, error, onStart, onClose, children } = props
  const { t } = useTranslation('runs')
  const form = useId()
  const [values, setValues] = useState(given)
  return (
    <Dialog
      title={title}
      onClose={onClose}
      confirm={{ children: t('act.start'), type: 'submit', form, isDisabled }}
    >
      <form
        id={form}
        onSubmit={(event) => {
          event.preventDefault()
          if (!isDisabled) onStart(valuesToSend(declared, values))
        }}
      >
        <Stack>
          <ValueFields declared={declared} values={values} error={error} onChange={setValues} />
          {children}
        </Stack>
      </form>
    </Dialog>
  )
}
