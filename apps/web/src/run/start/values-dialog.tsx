import type { DagView } from '@celeriac/contracts/http'
import { useId, useState } from 'react'
import { useTranslation } from 'react-i18next'
import type { ApiError } from '../../api/client.ts'
import { Dialog } from '../../ui/dialog.tsx'
import { Stack } from '../../ui/page.tsx'
import { valuesToSend, type RunValues } from './run-values.ts'
import { ValueFields } from './value-fields.tsx'

export interface ValuesDialogProps {
  readonly dag: DagView
  readonly given: RunValues
  readonly isSent: boolean
  readonly error: ApiError | null
  readonly onStart: (values: RunValues) => void
  readonly onClose: () => void
}

/** Asks for the values of a run. */
export function ValuesDialog({ dag, given, isSent, error, onStart, onClose }: ValuesDialogProps) {
  const { t } = useTranslation('runs')
  const form = useId()
  const [values, setValues] = useState(given)
  const declared = dag.parameters ?? []
  return (
    <Dialog
      title={t('home.run', { name: dag.name })}
      onClose={onClose}
      confirm={{ children: t('part.start'), type: 'submit', form, isDisabled: isSent }}
    >
      <form
        id={form}
        onSubmit={(event) => {
          event.preventDefault()
          onStart(valuesToSend(declared, values))
        }}
      >
        <Stack>
          <ValueFields declared={declared} values={values} error={error} onChange={setValues} />
        </Stack>
      </form>
    </Dialog>
  )
}
