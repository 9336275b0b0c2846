import type { JsonObject, JsonValue } from '@celeriac/core'
import { isEqual, isList, isObject, listIn, objectIn, withKey } from '../../document/json.ts'
import { hintField } from '../cell-hints.ts'
import { DraftScope } from '../drafts.tsx'
import { faultsBelow } from '../field-frame.tsx'
import { isReference } from '../read-typed.ts'
import type { NestingProps } from '../value-props.ts'
import { blankOf, fieldsOf, shapeOf, takesNoValue } from '../value-shape.ts'
import { isWide, useHeading } from './row-parts.tsx'
import styles from './rows.module.css'

/** Adapts a value whose field has changed its schema: the operator `in` wants a list, and `missing` no value at all. */
function adapt(value: JsonValue | undefined, field: JsonObject): JsonValue | undefined {
  if (value === undefined || takesNoValue(field)) return undefined
  if (shapeOf(field) === 'scalars' && !isList(value) && !isObject(value) && !isReference(value))
    return [value]
  return shapeOf(field) === 'scalar' && isList(value) && value.length <= 1 ? value[0] : value
}

export function setField(
  schema: JsonObject,
  record: JsonObject,
  name: string,
  value: JsonValue | undefined,
): JsonObject {
  const before = new Map(fieldsOf(schema, record))
  let next = withKey(record, name, value)
  for (const [other, field] of fieldsOf(schema, next))
    if (!isEqual(field, before.get(other))) next = withKey(next, other, adapt(next[other], field))
  return next
}

/** A labelled field for each property. Keys that the schema does not know get one too, so that they can be removed. */
export function RecordFields(props: NestingProps) {
  const { schema, label, rowLabel = label, names, value, faults, onChange, renderValue } = props
  const heading = useHeading()
  const record = objectIn(value)
  const known = fieldsOf(schema, record)
  const others = Object.keys(record).filter((key) => !known.some(([name]) => name === key))
  const fields = [...known, ...others.map((name): [string, JsonObject] => [name, { title: name }])]
  const change = (name: string, field: JsonObject, given: JsonValue | undefined): void => {
    const isRequired = listIn(schema['required']).includes(name)
    const next = setField(schema, record, name, given === undefined && isRequired ? blankOf(field) : given)
    onChange(Object.keys(next).length === 0 ? undefined : next)
  }
  return (
    <div className={styles['record']}>
      {fields.map(([name, field], at) => {
        if (takesNoValue(field) && record[name] == null) return null
        const id = `${names.id}-${at}`
        const title = heading(name, field)
        const fieldLabel = `${rowLabel}: ${title}`
        // A place in the text of an item can only mean its code.
        const marks =
          shapeOf(field) === 'code' ? (faults ?? []).filter(({ below = [] }) => below.length === 0) : []
        return (
          <div
            key={name}
            className={styles['labelled']}
            data-wide={isWide(field) || field['x-wide'] === true || undefined}
          >
            <label htmlFor={id}>{title}</label>
            <DraftScope name={name}>
              {renderValue({
                schema: { ...hintField(name, record), ...field },
                label: fieldLabel,
                rowLabel: fieldLabel,
                names: { id, 'aria-label': fieldLabel },
                value: Object.hasOwn(record, name) ? record[name] : undefined,
                faults: [
                  ...faultsBelow(faults, name).filter(({ position }) => position !== undefined),
                  ...marks,
                ],
                onChange: (next) => change(name, field, next),
              })}
            </DraftScope>
          </div>
        )
      })}
    </div>
  )
}
