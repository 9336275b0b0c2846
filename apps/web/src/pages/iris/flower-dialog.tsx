import type { IrisView } from '@celeriac/contracts/http'
import { useState, type FormEvent } from 'react'
import { useTranslation } from 'react-i18next'
import { irisRequests } from './iris-requests.ts'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { irisFault, irisRest, measures, noFlower, textsOf, type FlowerTexts } from '../../models/iris.ts'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import styles from './iris.module.css'

export interface FlowerDialogProps {
  /** Null: a new one. */
  readonly row: IrisView | null
  readonly onClose: () => void
}

export function FlowerDialog({ row, onClose }: FlowerDialogProps) {
  const { t } = useTranslation('iris')
  const { t: common } = useTranslation()
  const [texts, setTexts] = useState<FlowerTexts>(row === null ? noFlower : textsOf(row))
  const save = useChange(
    (body: FlowerTexts) =>
      api.send(row === null ? irisRequests.create(body) : irisRequests.update(row.id, body)),
    'iris',
  )
  const submit = (event: FormEvent): void => {
    event.preventDefault()
    save.mutate(texts, { onSuccess: onClose })
  }
  return (
    <Dialog
      title={row === null ? t('add') : t('edit', { id: row.id })}
      onClose={onClose}
      confirm={{
        children: common('action.save'),
        type: 'submit',
        form: 'flower',
        isDisabled: save.isPending,
      }}
    >
      <form id="flower" className={styles['fields']} onSubmit={submit}>
        {[...measures, 'category' as const].map((name, index) => (
          <TextField
            key={name}
            label={t(name)}
            value={texts[name]}
            autoFocus={index === 0}
            fault={irisFault(save.error, name)}
            onChange={(text) => {
              setTexts({ ...texts, [name]: text })
              if (save.isError) save.reset()
            }}
          />
        ))}
        <Fault error={irisRest(save.error)} />
      </form>
    </Dialog>
  )
}
