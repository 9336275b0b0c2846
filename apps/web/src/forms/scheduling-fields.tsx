import type { JsonValue } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { FieldFrame, type FieldFault } from './field-frame.tsx'
import styles from './forms.module.css'
import { showValue } from './param-kind.ts'
import { readTyped, type Reading } from './read-typed.ts'
import { TypedInput } from './typed-input.tsx'

export const schedulingKeys = ['cache', 'pool', 'priority'] as const
type Key = (typeof schedulingKeys)[number]

export interface SchedulingFieldsProps {
  readonly given: (key: Key) => JsonValue | undefined
  /** What an empty field stands for. */
  readonly otherwise: string
  readonly isCacheable?: boolean
  readonly faults?: ReadonlyMap<string, readonly FieldFault[]>
  readonly onChange: (key: Key, value: JsonValue | undefined) => void
}

const readers = {
  pool: (text: string): string => text,
  priority: (text: string): Reading =>
    /^(?:0|-?[1-9]\d*)$/.test(text) ? readTyped(text, ['integer']) : null,
}

/** The settings that a DAG has for all of its operators, and that each of them may have for itself. */
export function SchedulingFields({
  given,
  otherwise,
  isCacheable = true,
  faults,
  onChange,
}: SchedulingFieldsProps) {
  const { t } = useTranslation('editor')
  const frame = (key: Key) => ({
    name: key,
    label: t(`settings.${key}`),
    description: t(`settings.${key}More`),
    faults: faults?.get(key),
  })
  const cache = showValue(given('cache'))
  return (
    <>
      {(isCacheable || cache !== '') && (
        <FieldFrame {...frame('cache')}>
          {(names) => (
            <select
              {...names}
              className={styles['input']}
              data-default={cache === '' || undefined}
              value={cache}
              onChange={({ target }) =>
                onChange('cache', target.value === '' ? undefined : target.value === 'true')
              }
            >
              <option value="">{otherwise}</option>
              <option value="true">{t('form.yes')}</option>
              <option value="false">{t('form.no')}</option>
              {!['', 'true', 'false'].includes(cache) && <option>{cache}</option>}
            </select>
          )}
        </FieldFrame>
      )}
      <div className={styles['pair']}>
        {(['pool', 'priority'] as const).map((key) => (
          <FieldFrame key={key} {...frame(key)}>
            {(names) => (
              <TypedInput<JsonValue>
                {...names}
                placeholder={otherwise}
                value={given(key)}
                show={showValue}
                read={(text) => (text.trim() === '' ? undefined : (readers[key](text.trim()) ?? text))}
                onChange={(value) => onChange(key, value)}
              />
            )}
          </FieldFrame>
        ))}
      </div>
    </>
  )
}
