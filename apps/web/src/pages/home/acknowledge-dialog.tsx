import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { Stack } from '../../ui/page.tsx'

/** The item as it was when its button was pressed, so that failures which arrive meanwhile stay listed. */
export interface Choice {
  readonly id: string
  readonly action: 'acknowledge' | 'undo'
  readonly title: string
}

interface AcknowledgeDialogProps {
  readonly choice: Choice
  readonly days: number
  readonly onClose: () => void
}

export function AcknowledgeDialog({ choice: { id, action, title }, days, onClose }: AcknowledgeDialogProps) {
  const { t } = useTranslation('home')
  const [note, setNote] = useState('')
  const change = useChange(
    () =>
      action === 'undo'
        ? api.undoAcknowledgement(id)
        : api.acknowledgeItem(id, { days, note: note.trim() || undefined }),
    'attention',
  )
  return (
    <Dialog
      title={title}
      onClose={onClose}
      confirm={{
        children: t(`${action}.button`),
        isDisabled: change.isPending,
        onPress: () => change.mutate(undefined, { onSuccess: onClose }),
      }}
    >
      <Stack>
        <p>{t(`${action}.meaning`)}</p>
        {action === 'acknowledge' && (
          <TextField label={t('acknowledge.note')} lines={2} autoFocus value={note} onChange={setNote} />
        )}
        <Fault error={change.error} />
      </Stack>
    </Dialog>
  )
}
