import type { JsonValue } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { FieldFrame } from './field-frame.tsx'
import styles from './forms.module.css'
import { showValue } from './param-kind.ts'
import type { SettingsFormProps } from './outcome-fields.tsx'
import { TypedInput } from './typed-input.tsx'

const readJson =
  (isRight: (value: JsonValue) => boolean) =>
  (text: string): JsonValue | null | undefined => {
    if (text.trim() === '') return undefined
    try {
      const value = JSON.parse(text) as JsonValue
      return isRight(value) ? value : null
    } catch {
      return null
    }
  }

/** A Celery task in place of an algorithm. */
export function TaskForm({ operator: { details }, faults, onChange }: SettingsFormProps) {
  const { t } = useTranslation('editor')
  const fields = [
    { name: 'task', placeholder: 'reports.tell', read: (text: string) => text.trim() || null },
    {
      name: 'args',
      placeholder: '["weekly", 3]',
      read: readJson((value) => Array.isArray(value)),
    },
    {
      name: 'kwargs',
      placeholder: '{"to": "team@example.org"}',
      read: readJson((value) => typeof value === 'object' && value !== null && !Array.isArray(value)),
    },
    { name: 'queue', placeholder: 'celery', read: (text: string) => text.trim() || undefined },
  ] as const
  return (
    <div className={styles['form']}>
      {fields.map(({ name, placeholder, read }) => (
        <FieldFrame
          key={name}
          label={t(`task.${name}`)}
          description={t(`task.${name}More`)}
          isRequired={name === 'task'}
          faults={faults.get(name)}
        >
          {(names) => (
            <TypedInput<JsonValue>
              {...names}
              placeholder={placeholder}
              value={details[name]}
              show={showValue}
              fault={name === 'task' ? t('task.needed') : t('form.notData')}
              read={read}
              onChange={(value) => onChange(name, value)}
            />
          )}
        </FieldFrame>
      ))}
    </div>
  )
}
