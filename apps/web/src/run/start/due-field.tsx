import { useTranslation } from 'react-i18next'
import { Note } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'

interface DueFieldProps {
  readonly value: string
  /** The document reads the interval of its run, which is empty without a due time. */
  readonly readsInterval: boolean
  readonly onChange: (value: string) => void
}

export const dueToSend = (value: string) => (value.trim() === '' ? {} : { due_at: value.trim() })

export function DueField({ value, readsInterval, onChange }: DueFieldProps) {
  const { t } = useTranslation('runs')
  return (
    <>
      <TextField
        isMono
        label={t('options.due')}
        hint={t('options.dueHint')}
        value={value}
        onChange={onChange}
      />
      {readsInterval && value.trim() === '' && <Note tone="warn">{t('options.emptyInterval')}</Note>}
    </>
  )
}
