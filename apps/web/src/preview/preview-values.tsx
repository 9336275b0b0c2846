import { useId, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useEditor } from '../canvas/editor-state.ts'
import { valuesToSend } from '../run/start/run-values.ts'
import { ValueFields } from '../run/start/value-fields.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Stack } from '../ui/page.tsx'
import { previewStoreOf, usePreviewState } from './preview-state.ts'

/** Asks for the values that previews give to the document's parameters. */
export function PreviewValues({ onClose }: { readonly onClose: () => void }) {
  const { t } = useTranslation('preview')
  const form = useId()
  const store = previewStoreOf(useEditor())
  const declared = usePreviewState((state) => state.declared)
  const [values, setValues] = useState(store.getState().values)
  return (
    <Dialog title={t('values')} onClose={onClose} confirm={{ children: t('title'), type: 'submit', form }}>
      <form
        id={form}
        onSubmit={(event) => {
          event.preventDefault()
          const request = { runsCode: false }
          store.setState({ values: valuesToSend(declared, values), previewed: new Map(), request })
          onClose()
        }}
      >
        <Stack>
          <ValueFields declared={declared} values={values} error={null} onChange={setValues} />
        </Stack>
      </form>
    </Dialog>
  )
}
