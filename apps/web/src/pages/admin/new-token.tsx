import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { CodeBlock } from '../../learn/code-block.tsx'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { Stack } from '../../ui/page.tsx'

const days = ['7', '30', '90', '365'] as const

/** Shows the token once: nobody can be told it again. */
export function NewToken({ onClose }: { readonly onClose: () => void }) {
  const { t } = useTranslation('admin')
  const { t: common } = useTranslation()
  const [name, setName] = useState('')
  const [lifetime, setLifetime] = useState<(typeof days)[number]>('90')
  const make = useChange(() => api.createToken({ name, expires_in_days: Number(lifetime) }), 'tokens')
  const secret = make.data?.secret
  return (
    <Dialog
      title={t('tokens.new')}
      onClose={onClose}
      actions={
        secret === undefined ? (
          <>
            <Button onPress={onClose}>{common('action.cancel')}</Button>
            <Button look="main" isDisabled={name === '' || make.isPending} onPress={() => make.mutate()}>
              {t('tokens.make')}
            </Button>
          </>
        ) : (
          <Button look="main" onPress={onClose}>
            {common('action.close')}
          </Button>
        )
      }
    >
      {secret === undefined ? (
        <Stack>
          <TextField
            label={common('column.name')}
            hint={t('tokens.nameHint')}
            value={name}
            onChange={setName}
          />
          <Select
            label={t('tokens.lifetime')}
            value={lifetime}
            choices={days.map((value) => ({ value, label: t('tokens.days', { count: Number(value) }) }))}
            onChange={setLifetime}
          />
          <Fault error={make.error} />
        </Stack>
      ) : (
        <Stack>
          <Note tone="warn">{t('tokens.once')}</Note>
          <CodeBlock label={t('tokens.new')} text={secret} />
        </Stack>
      )}
    </Dialog>
  )
}
