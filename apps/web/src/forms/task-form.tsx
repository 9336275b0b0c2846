import { useTranslation } from 'react-i18next'
import { FieldFrame } from './field-frame.tsx'
import styles from './forms.module.css'
import type { SettingsFormProps } from './outcome-fields.tsx'
import { ParamField } from './param-field.tsx'
import { showValue } from './param-kind.ts'
import { TypedInput } from './typed-input.tsx'

/** A Celery task in place of an algorithm. */
export function TaskForm({ operator: { details }, faults, onChange }: SettingsFormProps) {
  const { t } = useTranslation(['editor', 'forms'])
  const nameField = (name: 'task' | 'queue', placeholder: string) => (
    <FieldFrame
      name={name}
      label={t(`task.${name}`)}
      description={t(`task.${name}More`)}
      isRequired={name === 'task'}
      faults={faults.get(name)}
    >
      {(names) => (
        <TypedInput
          {...names}
          placeholder={placeholder}
          value={details[name]}
          show={showValue}
          fault={t('task.needed')}
          read={(text) => text.trim() || (name === 'task' ? null : undefined)}
          onChange={(value) => onChange(name, value)}
        />
      )}
    </FieldFrame>
  )
  const valuesField = (name: 'args' | 'kwargs', type: string) => (
    <ParamField
      name={name}
      spec={{ type, title: t(`task.${name}`), description: t('forms:rows.anyValue') }}
      value={details[name]}
      faults={faults.get(name)}
      onChange={(value) => onChange(name, value)}
    />
  )
  return (
    <div className={styles['form']}>
      {nameField('task', 'reports.send')}
      {valuesField('args', 'array')}
      {valuesField('kwargs', 'object')}
      {nameField('queue', 'celery')}
    </div>
  )
}
