import { decodeExact, parseExact, stringifyDecoded, type JsonValue } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { isEqual, listIn } from '../document/json.ts'
import styles from './forms.module.css'
import { showValue } from './param-kind.ts'
import type { ValueInputProps } from './value-props.ts'

export interface Choice {
  readonly value: JsonValue
  readonly label?: string | undefined
}

interface ChoiceSelectProps extends Pick<ValueInputProps, 'names' | 'value'> {
  readonly choices: readonly Choice[]
  /** Shown while there is no value. */
  readonly standard?: JsonValue | undefined
  readonly onChange: (value: JsonValue) => void
}

/** One of a fixed set. A value outside of the set is listed too, so that opening the form changes nothing. */
export function ChoiceSelect({ names, choices, value, standard, onChange }: ChoiceSelectProps) {
  const { t } = useTranslation('editor')
  const current = (value === undefined ? standard : value) ?? null
  const isListed = choices.some((choice) => isEqual(choice.value, current))
  const listed = isListed
    ? choices
    : [{ value: current, label: showValue(current ?? '') || t('form.choose') }, ...choices]
  return (
    <select
      {...names}
      className={styles['input']}
      data-default={value === undefined || value === '' || undefined}
      value={stringifyDecoded(current)}
      onChange={({ target }) => onChange(decodeExact(parseExact(target.value)))}
    >
      {listed.map((choice) => (
        <option key={stringifyDecoded(choice.value)} value={stringifyDecoded(choice.value)}>
          {choice.label ?? (choice.value === null ? t('form.automatic') : showValue(choice.value))}
        </option>
      ))}
    </select>
  )
}

interface ChoiceTogglesProps extends Pick<ValueInputProps, 'label' | 'value' | 'onChange'> {
  readonly choices: readonly JsonValue[]
}

/** Several of a fixed set. Items keep their written order, and a new one comes last. */
export function ChoiceToggles({ label, choices, value, onChange }: ChoiceTogglesProps) {
  const chosen = listIn(value)
  return (
    <div className={styles['toggles']} role="group" aria-label={label}>
      {choices.map((choice) => (
        <label key={stringifyDecoded(choice)}>
          <input
            type="checkbox"
            checked={chosen.includes(choice)}
            onChange={({ target }) =>
              onChange(target.checked ? [...chosen, choice] : chosen.filter((other) => other !== choice))
            }
          />
          {showValue(choice)}
        </label>
      ))}
    </div>
  )
}
