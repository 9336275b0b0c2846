/** The fields of the DAG's form that describe it, and its defaults for operators. */
import type { JsonValue } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { isObject, objectIn, withKey } from '../document/json.ts'
import { FieldFrame } from './field-frame.tsx'
import styles from './forms.module.css'
import { readScalar, showValue } from './param-kind.ts'
import { TypedInput } from './typed-input.tsx'
import type { FaultsByField } from './use-faults.ts'

type Key = 'description' | 'owner' | 'tags' | 'operator_defaults'

interface DagFieldsProps {
  readonly given: (key: Key) => JsonValue | undefined
  readonly faults: FaultsByField
  readonly onChange: (key: Key, value: JsonValue | undefined) => void
}

const showText = (value: JsonValue): string =>
  typeof value === 'string'
    ? value
    : Array.isArray(value)
      ? value.map(showText).join(', ')
      : JSON.stringify(value)

const readTags = (text: string): string[] => text.split(/[,，、]/).flatMap((tag) => tag.trim() || [])

export function MetadataFields({ given, faults, onChange }: DagFieldsProps) {
  const { t } = useTranslation('editor')
  return (['description', 'owner', 'tags'] as const).map((key) => (
    <FieldFrame key={key} label={t(`dag.${key}`)} description={t(`dag.${key}More`)} faults={faults.get(key)}>
      {(names) => (
        <TypedInput<JsonValue>
          {...names}
          isMultiline={key === 'description'}
          value={given(key)}
          show={showText}
          read={(text) => (text.trim() === '' ? undefined : key === 'tags' ? readTags(text) : text)}
          onChange={(value) => onChange(key, value)}
        />
      )}
    </FieldFrame>
  ))
}

export function OperatorDefaultsFields({ given, faults, onChange }: DagFieldsProps) {
  const { t } = useTranslation('editor')
  const defaults = objectIn(given('operator_defaults'))
  return (['retries', 'retry_delay', 'timeout'] as const).map((key) => {
    const written = defaults[key] ?? undefined
    // The field edits the count of a whole retry policy, and keeps the rest.
    const policy = key === 'retries' && isObject(written) ? written : null
    const change = (value: JsonValue | undefined): void => {
      const next = withKey(defaults, key, policy === null ? value : withKey(policy, 'max', value))
      onChange('operator_defaults', Object.keys(next).length === 0 ? undefined : next)
    }
    return (
      <FieldFrame
        key={key}
        label={t(`dag.defaults.${key}`)}
        description={t(key === 'retries' ? 'dag.defaultsMore' : 'settings.duration')}
        faults={faults.get('operator_defaults')?.filter(({ below }) => (below?.[0] ?? 'retries') === key)}
      >
        {(names) => (
          <TypedInput<JsonValue>
            {...names}
            placeholder={t('settings.notSet')}
            value={policy === null ? written : policy['max']}
            show={showValue}
            read={(text) => (text.trim() === '' ? undefined : readScalar(text, ['number']))}
            onChange={change}
          />
        )}
      </FieldFrame>
    )
  })
}

interface StartPausedFieldProps {
  readonly schedule: JsonValue
  readonly onChange: (value: true | undefined) => void
}

export function StartPausedField({ schedule, onChange }: StartPausedFieldProps) {
  const { t } = useTranslation('editor')
  const isOn = /^(?:true|yes|on)$/i.test(showText(objectIn(schedule)['start_paused'] ?? false))
  return (
    <FieldFrame label={t('dag.startPaused')} description={t('dag.startPausedMore')}>
      {(names) => (
        <label className={styles['switch']}>
          <input
            {...names}
            type="checkbox"
            checked={isOn}
            onChange={({ target }) => onChange(target.checked || undefined)}
          />
          {t(isOn ? 'form.yes' : 'form.no')}
        </label>
      )}
    </FieldFrame>
  )
}
