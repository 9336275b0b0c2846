import type { JsonObject, JsonValue } from '@celeriac/core'
import { useContext, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { isEqual, objectIn, textIn } from '../../document/json.ts'
import { ChoiceSelect, type Choice } from '../choice-inputs.tsx'
import { DraftScope, useDraft, useUnreadReport } from '../drafts.tsx'
import { faultsBelow, type FieldFault } from '../field-frame.tsx'
import { FormScopeContext } from '../form-scope.ts'
import forms from '../forms.module.css'
import { showValue } from '../param-kind.ts'
import type { NestingProps } from '../value-props.ts'
import { blankOf, enumOf } from '../value-shape.ts'
import { nextRowId, settleKeys, syncRows, toMap, type MapRow } from './map-draft.ts'
import { isWide, Row, Rows, useHeading } from './row-parts.tsx'
import styles from './rows.module.css'
import { useTypeName } from '../../table/type-names.ts'

export interface MapRowsProps extends NestingProps {
  /** Makes the key a choice. */
  readonly keys?: readonly Choice[] | undefined
  /** For maps whose values differ by key. */
  readonly schemaFor?: (key: string) => JsonObject
  /** A line below the row. */
  readonly noteFor?: (key: string) => ReactNode
  /** The value of a new row. */
  readonly blank?: JsonValue
  readonly addLabel?: string
}

interface Draft {
  readonly rows: readonly MapRow[]
  /** Ids are never used again, or a new row would inherit the drafts of a removed one. */
  readonly nextId: number
}

/** A row for each key of a mapping. */
export function MapRows(props: MapRowsProps) {
  const { schema, label, names, value, faults, onChange, renderValue, noteFor, addLabel } = props
  const { t } = useTranslation('forms')
  const typeName = useTypeName()
  const heading = useHeading()
  const { columns } = useContext(FormScopeContext)
  const [draft, setDraft] = useDraft<Draft>('rows')
  const map = objectIn(value)
  const rows = syncRows(draft?.rows ?? [], map)
  const nextId = Math.max(draft?.nextId ?? 0, nextRowId(rows))
  const keySchema = objectIn(schema['propertyNames'])
  const valueSchema = objectIn(schema['additionalProperties'])
  const schemaFor = props.schemaFor ?? (() => valueSchema)
  const blankFor = (key: string): JsonValue => props.blank ?? blankOf(schemaFor(key))
  const hasColumns = schema['x-columns'] === true
  const keys =
    props.keys ??
    (keySchema['enum'] === undefined ? undefined : enumOf(keySchema).map((key) => ({ value: key })))
  const keyHeading = heading(textIn(schema['x-key']) ?? (hasColumns ? 'column' : 'name'), keySchema)
  const valueHeading = heading(textIn(schema['x-value']) ?? 'value', valueSchema)
  const isCard = props.schemaFor !== undefined || isWide(valueSchema)

  const write = (changed: readonly MapRow[]): void => {
    const settled = settleKeys(changed)
    const next = toMap(settled)
    setDraft({ rows: settled, nextId: Math.max(nextId, nextRowId(settled)) })
    if (!isEqual(next, map)) onChange(Object.keys(next).length === 0 ? undefined : next)
  }
  const keyFaults = ({ key, written, value: given }: MapRow): readonly FieldFault[] => {
    const isUntouched = written === null && key === '' && isEqual(given, blankFor(key))
    if (key === written || isUntouched) return []
    const why = key === '' ? t('rows.noKey', { name: keyHeading }) : t('rows.repeated', { key })
    return [{ message: `${why} ${written === null ? t('rows.leftOut') : t('rows.keeps', { key: written })}` }]
  }
  useUnreadReport(rows.flatMap(keyFaults)[0]?.message, label)

  return (
    <Rows
      {...{ label, addLabel }}
      id={names.id}
      count={rows.length}
      headings={isCard ? undefined : [keyHeading, valueHeading]}
      onAdd={() => write([...rows, { id: nextId, key: '', written: null, value: blankFor('') }])}
    >
      {hasColumns && (
        <datalist id={`${names.id}-keys`}>
          {columns
            ?.filter(({ name }) => !Object.hasOwn(map, name))
            .slice(0, 500)
            .map(({ name, type }) => (
              <option key={name} value={name} label={type === null ? undefined : typeName(type)} />
            ))}
        </datalist>
      )}
      {rows.map((row, at) => {
        const rowLabel = `${label} ${at + 1}`
        const id = `${names.id}-${row.id}`
        const own = row.written === null ? [] : faultsBelow(faults, row.written)
        const ofKey = keyFaults(row)
        const keyNames = {
          id,
          'aria-label': `${rowLabel}: ${keyHeading}`,
          'aria-invalid': ofKey.length > 0 || undefined,
        }
        const change = (part: Partial<MapRow>): void => write(rows.with(at, { ...row, ...part }))
        const changeKey = (key: string): void =>
          change({ key, ...(isEqual(row.value, blankFor(row.key)) && { value: blankFor(key) }) })
        return (
          <Row
            key={row.id}
            label={rowLabel}
            isCard={isCard}
            faults={[...ofKey, ...own]}
            onRemove={() => write(rows.toSpliced(at, 1))}
          >
            <div className={styles['cell']}>
              {keys === undefined ? (
                <input
                  {...keyNames}
                  className={forms['input']}
                  list={hasColumns ? `${names.id}-keys` : undefined}
                  autoComplete="off"
                  spellCheck={false}
                  placeholder={isCard ? keyHeading : undefined}
                  value={row.key}
                  onChange={({ target }) => changeKey(target.value)}
                />
              ) : (
                <ChoiceSelect
                  names={keyNames}
                  value={row.key}
                  choices={keys.filter(
                    (each) => each.value === row.key || !Object.hasOwn(map, showValue(each.value)),
                  )}
                  onChange={(key) => changeKey(showValue(key))}
                />
              )}
            </div>
            <div className={styles['cell']}>
              <DraftScope name={String(row.id)}>
                {renderValue({
                  schema: { ...(isCard && { 'x-placeholder': valueHeading }), ...schemaFor(row.key) },
                  label: `${rowLabel}: ${valueHeading}`,
                  rowLabel,
                  names: { id: `${id}-value`, 'aria-label': `${rowLabel}: ${valueHeading}` },
                  value: row.value,
                  faults: own,
                  onChange: (next) => change({ value: next === undefined ? blankFor(row.key) : next }),
                })}
              </DraftScope>
            </div>
            {noteFor?.(row.key)}
          </Row>
        )
      })}
    </Rows>
  )
}
