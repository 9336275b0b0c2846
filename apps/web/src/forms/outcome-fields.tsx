/** The settings that repeat an operator, and those that decide what its failure means. */
import type { JsonValue } from '@celeriac/core'
import { isPythonStep } from '@celeriac/dag'
import { useTranslation } from 'react-i18next'
import type { OperatorSetting } from '../document/commands/index.ts'
import type { Operator } from '../document/document.ts'
import { isWait } from '../document/flow-operators.ts'
import { FieldFrame, type FieldFault } from './field-frame.tsx'
import styles from './forms.module.css'
import { showValue } from './param-kind.ts'
import { isReference, readJson, readOrKeep, Unreadable, type Reading } from './read-typed.ts'
import { ReferenceChoicesContext } from './reference-choices.ts'
import { TypedInput } from './typed-input.tsx'

export interface SettingsFormProps {
  /** The DAG's `operator_defaults`. */
  readonly defaults?: JsonValue | undefined
  readonly operator: Operator
  /** That of its algorithm. */
  readonly usualExecutor?: string | undefined
  /** Its algorithm prepares tables, and so may commit views. */
  readonly isPreparation?: boolean
  /** Lists the references that `for_each` can hold. */
  readonly references?: () => readonly string[]
  readonly faults: ReadonlyMap<string, readonly FieldFault[]>
  /** Undefined takes it out of the document. */
  readonly onChange: (setting: OperatorSetting, value: JsonValue | undefined) => void
}

/** Reads a JSON list or a reference. */
function readList(text: string): Reading | undefined {
  if (text.trim() === '') return undefined
  if (text.trim().startsWith('[')) return readJson(text)
  return isReference(text) ? text : new Unreadable('list')
}

export function ForEachFields({
  operator: { details, flow },
  references,
  faults,
  onChange,
}: SettingsFormProps) {
  const { t } = useTranslation('editor')
  if (flow === 'approval' && !('for_each' in details)) return null
  const frame = (key: 'for_each' | 'max_active') => ({
    name: key,
    label: t(`settings.${key}`),
    description: t(`settings.${key}More`),
    faults: faults.get(key),
  })
  return (
    <>
      <ReferenceChoicesContext value={references ?? null}>
        <FieldFrame {...frame('for_each')}>
          {(names) => (
            <TypedInput<JsonValue>
              {...names}
              placeholder={t('settings.once')}
              value={details['for_each']}
              show={showValue}
              read={readList}
              onChange={(value) => onChange('for_each', value)}
            />
          )}
        </FieldFrame>
      </ReferenceChoicesContext>
      {('for_each' in details || 'max_active' in details) && (
        <FieldFrame {...frame('max_active')}>
          {(names) => (
            <TypedInput<JsonValue>
              {...names}
              inputMode="numeric"
              placeholder={t('form.automatic')}
              value={details['max_active']}
              show={showValue}
              read={(text) => (text.trim() === '' ? undefined : readOrKeep(text, ['integer']))}
              onChange={(value) => onChange('max_active', value)}
            />
          )}
        </FieldFrame>
      )}
    </>
  )
}

/** A setting that is false unless it is written. */
export function SwitchField({
  setting,
  operator: { details },
  faults,
  onChange,
}: SettingsFormProps & {
  readonly setting: 'allow_failure' | 'allow_item_failure' | 'materialize' | 'sensitive' | 'sensitive_inputs'
}) {
  const { t } = useTranslation('editor')
  const [key, onValue] =
    setting === 'allow_item_failure'
      ? (['allow_failure', 'items'] as const)
      : setting === 'sensitive_inputs'
        ? (['sensitive', 'inputs'] as const)
        : [setting, true]
  const isOn = details[key] === onValue
  return (
    <FieldFrame
      label={t(`settings.${setting}`)}
      description={t(`settings.${setting}More`)}
      faults={faults.get(setting)}
    >
      {(names) => (
        <label className={styles['switch']} data-default={!isOn || undefined}>
          <input
            {...names}
            type="checkbox"
            checked={isOn}
            onChange={({ target }) => onChange(key, target.checked ? onValue : undefined)}
          />
          {t(isOn ? 'form.yes' : 'form.no')}
        </label>
      )}
    </FieldFrame>
  )
}

export function FailureFields(props: SettingsFormProps) {
  const { operator, faults, onChange } = props
  const { details, flow, algoName } = operator
  const { t } = useTranslation('editor')
  // A Python step waits by calling `ctx.not_yet()`.
  const canWait = isWait(flow) || flow === 'run' || isPythonStep(algoName)
  const isAllowed = details['allow_failure'] === true
  return (
    <>
      {(canWait || 'on_timeout' in details) && (
        <FieldFrame label={t('settings.on_timeout')} faults={faults.get('on_timeout')}>
          {(names) => (
            <select
              {...names}
              className={styles['input']}
              data-default={details['on_timeout'] === undefined || undefined}
              value={showValue(details['on_timeout'] ?? 'fail')}
              onChange={({ target }) =>
                onChange('on_timeout', target.value === 'fail' ? undefined : target.value)
              }
            >
              <option value="fail">{t('settings.timeouts.fail')}</option>
              <option value="skip">{t('settings.timeouts.skip')}</option>
            </select>
          )}
        </FieldFrame>
      )}
      {(flow !== 'approval' || isAllowed) && <SwitchField {...props} setting="allow_failure" />}
      {('for_each' in details || details['allow_failure'] === 'items') && (
        <SwitchField {...props} setting="allow_item_failure" />
      )}
    </>
  )
}
