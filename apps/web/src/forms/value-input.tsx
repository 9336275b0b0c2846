import type { JsonValue } from '@celeriac/core'
import { useContext, useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { isList, listIn, objectIn, textIn } from '../document/json.ts'
import { useTypeName } from '../table/type-names.ts'
import { withCellHints } from './cell-hints.ts'
import { ChoiceSelect, ChoiceToggles } from './choice-inputs.tsx'
import { CodeField } from './code/code-field.tsx'
import { FormScopeContext } from './form-scope.ts'
import styles from './forms.module.css'
import { showValue } from './param-kind.ts'
import {
  anyTypes,
  longIntegerType,
  readItems,
  readOrKeep,
  readTyped,
  showItems,
  showTyped,
} from './read-typed.ts'
import { EitherInput } from './rows/either-input.tsx'
import { ListRows } from './rows/list-rows.tsx'
import { MapRows } from './rows/map-rows.tsx'
import { RecordFields } from './rows/record-fields.tsx'
import { TypedInput } from './typed-input.tsx'
import type { NestingProps, ValueInputProps } from './value-props.ts'
import { canShow, classifyDefault, enumOf, shapeOf, typesIn } from './value-shape.ts'

export const renderValue = (props: ValueInputProps): ReactNode => <ValueInput {...props} />

/** The control for a value of any schema. A value that the control cannot show is edited as text. */
export function ValueInput(props: ValueInputProps) {
  const { names, value, onChange } = props
  const schema = withCellHints(props.schema, useContext(FormScopeContext))
  // A text that starts to fit must not be replaced by another control while somebody types in it.
  const [isTyping, setTyping] = useState(false)
  if (!isTyping && canShow(schema, value))
    return <ShapedInput {...props} schema={schema} renderValue={renderValue} />
  return (
    <div className={styles['cell']} onFocus={() => setTyping(true)} onBlur={() => setTyping(false)}>
      <TypedInput<JsonValue>
        {...names}
        {...{ value, onChange }}
        show={(given) => showTyped(given, anyTypes)}
        read={(text) => (text === '' ? undefined : readTyped(text, anyTypes))}
      />
    </div>
  )
}

function ShapedInput(props: NestingProps) {
  const { schema, names, value, onChange } = props
  const { t } = useTranslation('editor')
  const { t: own } = useTranslation('forms')
  const { columns } = useContext(FormScopeContext)
  const standard = schema['default']
  const typeName = useTypeName()
  const mayBeMissing = schema['x-may-be-missing'] === true
  const describeEmpty = (): string | undefined => {
    if (mayBeMissing) return own('empty.missing')
    if (standard === ' ') return own('empty.space')
    return standard === null ? own(`empty.${classifyDefault(schema)}`) : undefined
  }
  const placeholder = textIn(schema['x-placeholder']) ?? describeEmpty()
  const nameChoice = (choice: JsonValue): string | undefined => {
    if (['int', 'float', 'string'].every((type) => enumOf(schema).includes(type)))
      return typeName(showValue(choice))
    const groups: Record<string, Record<string, string>> = own('choices', { returnObjects: true })
    const words = Object.entries(groups[textIn(schema['x-choices']) ?? ''] ?? {})
    return words.find(([code]) => code === showValue(choice))?.[1]
  }
  switch (shapeOf(schema)) {
    case 'choice':
      return (
        <ChoiceSelect
          {...{ names, value, standard, onChange }}
          choices={enumOf(schema).map((choice) => ({ value: choice, label: nameChoice(choice) }))}
        />
      )
    case 'choices':
      return (
        <ChoiceToggles {...props} choices={enumOf(objectIn(schema['items']))} value={value ?? standard} />
      )
    case 'switch':
      return (
        <label className={styles['switch']} data-default={value === undefined || undefined}>
          <input
            {...names}
            type="checkbox"
            checked={(value ?? standard) === true}
            onChange={({ target }) => onChange(target.checked)}
          />
          {t((value ?? standard) === true ? 'form.yes' : 'form.no')}
        </label>
      )
    case 'scalar':
    case 'any': {
      const declared = typesIn(schema)
      const takesLong =
        schema['x-long-integers'] === true && declared.some((type) => type === 'integer' || type === 'number')
      const types = takesLong ? [...declared, longIntegerType] : declared
      const examples = [schema, ...listIn(schema['anyOf']).map(objectIn)]
        .flatMap((each) => listIn(each['examples'] ?? each['enum']))
        .map(showValue)
      const isNeeded = schema['x-required'] === true || (schema['x-cell-of'] !== undefined && !mayBeMissing)
      const suggestions = schema['x-columns'] === true ? columns?.map(({ name }) => name) : examples
      return (
        <TypedInput<JsonValue>
          {...names}
          {...{ value, onChange }}
          placeholder={placeholder ?? showValue(standard)}
          data-needs-value={(isNeeded && showValue(value) === '') || undefined}
          isMultiline={typeof value === 'string' && value.includes('\n') && showTyped(value, types) === value}
          inputMode={types.includes('string') ? undefined : 'decimal'}
          suggestions={suggestions?.length === 0 ? undefined : suggestions}
          show={(given) =>
            given === null && standard === null && declared.length < 3 ? '' : showTyped(given, types)
          }
          read={(text) =>
            (types.includes('string') ? text : text.trim()) === '' ? undefined : readOrKeep(text, types)
          }
        />
      )
    }
    case 'scalars': {
      const types = typesIn(objectIn(schema['items']))
      return (
        <TypedInput<JsonValue>
          {...names}
          {...{ value, onChange }}
          placeholder={
            isList(standard) && standard.length > 0
              ? showItems(standard, types)
              : (textIn(schema['x-placeholder']) ?? own('rows.commas'))
          }
          show={(given) => showItems(listIn(given), types)}
          read={(text) => (text.trim() === '' ? undefined : readItems(text, types))}
        />
      )
    }
    case 'code':
      return <CodeField {...props} />
    case 'list':
      return <ListRows {...props} />
    case 'map':
      return <MapRows {...props} />
    case 'record':
      return <RecordFields {...props} />
    case 'either':
      return <EitherInput {...props} />
  }
}
