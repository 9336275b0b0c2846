import type { JsonObject, JsonValue } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { isObject, numberIn, objectIn } from '../../document/json.ts'
import { ChoiceSelect, type Choice } from '../choice-inputs.tsx'
import { DraftScope, useDraft } from '../drafts.tsx'
import type { NestingProps } from '../value-props.ts'
import {
  alternativesOf,
  blankOf,
  canShow,
  enumOf,
  fieldsOf,
  shapeOf,
  titleIn,
  typesIn,
} from '../value-shape.ts'
import styles from './rows.module.css'

/** The first value of another form. A record takes over the choice that was made, as `{ strategy: mean }` does. */
function startWith(form: JsonObject, old: JsonValue | undefined): JsonValue {
  const blank = blankOf(form)
  if (old === undefined || !isObject(blank)) return blank
  const [name] = fieldsOf(form, {}).find(([, field]) => enumOf(field).includes(old)) ?? []
  return name === undefined ? blank : { ...blank, [name]: old }
}

/** A value with several forms. One list offers its fixed choices and its other forms, whose control follows below. */
export function EitherInput(props: NestingProps) {
  const { schema, label, names, value, onChange, renderValue } = props
  const { t, i18n } = useTranslation('forms')
  // Keep each form's input, and restore it when that form is chosen again.
  const [left, setLeft] = useDraft<Readonly<Record<number, JsonValue>>>('forms')
  const forms = alternativesOf(schema)
  const at = value === undefined || value === null ? -1 : forms.findIndex((form) => canShow(form, value))
  const form = forms[at]
  const isOpen = form !== undefined && shapeOf(form) !== 'choice'
  const choices = forms.flatMap((each, index): readonly Choice[] => {
    const shape = shapeOf(each)
    if (shape === 'choice') return enumOf(each).map((choice) => ({ value: choice }))
    const kind =
      shape === 'map' || shape === 'record' ? shape : typesIn(each).includes('array') ? 'list' : 'single'
    const name = kind === 'map' && schema['x-columns'] === true ? 'columns' : kind
    return [{ value: { form: index }, label: titleIn(each, i18n.language) ?? t(`either.${name}`) }]
  })
  const choose = (choice: JsonValue): void => {
    if (isOpen && value !== undefined) setLeft({ ...left, [at]: value })
    const index = numberIn(objectIn(choice)['form'])
    if (index !== null) onChange(left?.[index] ?? startWith(forms[index] ?? {}, value))
    else onChange(choice === null && schema['default'] === null ? undefined : choice)
  }
  const hints = Object.entries(schema).filter(([key]) => ['x-columns', 'x-key', 'x-value'].includes(key))
  return (
    <div className={styles['either']}>
      <ChoiceSelect
        names={
          names['aria-label'] === undefined
            ? names
            : { ...names, 'aria-label': t('either.formOf', { name: props.rowLabel ?? label }) }
        }
        choices={typesIn(schema).includes('null') ? [{ value: null }, ...choices] : choices}
        value={isOpen ? { form: at } : value}
        standard={schema['default']}
        onChange={choose}
      />
      {isOpen && (
        <DraftScope key={at} name={String(at)}>
          {renderValue({
            ...props,
            // The caller shows every fault of a value with several forms.
            faults: undefined,
            schema: { ...Object.fromEntries(hints), ...form },

            names: {
              id: `${names.id}-${at}`,
              'aria-label': names['aria-label'] ?? t('either.valueOf', { name: label }),
            },
            onChange: (next) => onChange(next === undefined ? blankOf(form) : next),
          })}
        </DraftScope>
      )}
    </div>
  )
}
