import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { TextField } from '../../ui/fields.tsx'
import type { Saving } from './use-saving.ts'

/** Questions that come up while saving: its name, what to do with somebody else's version, and the values of a run. */
export function SaveDialogs({
  saving,
  onCompare,
}: {
  readonly saving: Saving
  readonly onCompare: () => void
}) {
  const { t } = useTranslation('editor')
  const { t: common } = useTranslation()
  const [name, setName] = useState('')
  const save = (): void => {
    if (name.trim() !== '') void saving.save(name.trim())
  }
  const compare = (): void => {
    saving.forget()
    onCompare()
  }
  return (
    <>
      {saving.valuesDialog}
      <Dialog
        title={t('save.title')}
        isOpen={saving.isNaming}
        onClose={saving.forget}
        confirm={{ children: common('action.save'), isDisabled: name.trim() === '', onPress: save }}
      >
        <form
          onSubmit={(event) => {
            event.preventDefault()
            save()
          }}
        >
          <TextField
            label={t('dag.name')}
            hint={t('save.nameMore')}
            value={name}
            onChange={setName}
            autoFocus
          />
        </form>
      </Dialog>
      <Dialog
        title={t('save.conflict')}
        isOpen={saving.hasConflict}
        onClose={saving.forget}
        actions={saving.saved.id !== null && <Button onPress={compare}>{t('compare.action')}</Button>}
        confirm={{ children: t('save.over'), look: 'danger', onPress: () => void saving.saveOver() }}
      >
        <p>{t('save.conflictMore')}</p>
      </Dialog>
    </>
  )
}
