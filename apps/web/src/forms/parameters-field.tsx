/** The form of a DAG's `parameters`. */
import { parameterTypes, runTimeTypes, type JsonObject, type JsonValue } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { isList, isObject, isScalar, numberIn, objectIn, withKey } from '../document/json.ts'
import { faultsOutsideRows, FieldFrame } from './field-frame.tsx'
import { showValue } from './param-kind.ts'
import { isReference, readTyped, Unreadable } from './read-typed.ts'
import { MapRows } from './rows/map-rows.tsx'
import type { DagFieldProps } from './section-fields.tsx'
import { renderValue, ValueInput } from './value-input.tsx'
import type { ValueInputProps } from './value-props.ts'
import { typesIn } from './value-shape.ts'

const otherTypeNames: Readonly<Record<string, string>> = {
  str: 'string',
  int: 'integer',
  float: 'number',
  bool: 'boolean',
  array: 'list',
  'date-time': 'datetime',
}

/** The declared type, or else the one that the server infers from the default or the choices. */
function typeOfDeclaration({ type, default: standard, enum: choices }: JsonObject): string {
  if (typeof type === 'string') return otherTypeNames[type] ?? type
  const sample = standard ?? (isList(choices) ? choices[0] : undefined)
  const time = Object.entries(runTimeTypes).find(
    ([name]) => isReference(sample) && showValue(sample).includes(`run.${name}`),
  )
  if (isList(sample)) return 'list'
  return (
    time?.[1] ?? (numberIn(sample) !== null ? 'number' : typeof sample === 'boolean' ? 'boolean' : 'string')
  )
}

function defaultSchema(type: string): JsonObject {
  if (type === 'list') return { type: 'array', items: { type: ['string', 'number', 'boolean'] } }
  if (type === 'boolean') return { enum: [true, false] }
  if (type === 'integer' || type === 'number') return { type: 'number', 'x-long-integers': true }
  const times = Object.entries(runTimeTypes).filter(([, each]) => each === type)
  return { type: 'string', examples: times.map(([name]) => `\${{ run.${name} }}`) }
}

/** A default that was typed before its type was chosen is read again as that type. */
function retype(standard: JsonValue | undefined, type: string): JsonValue | undefined {
  if (standard == null || !isScalar(standard)) return standard
  if (type === 'list') return [standard]
  const read = readTyped(showValue(standard), typesIn(defaultSchema(type)))
  return read instanceof Unreadable ? standard : read
}

/** One parameter. One that is written as its default alone stays so while only the default changes. */
function Declaration(props: ValueInputProps) {
  const { value, onChange } = props
  const { t } = useTranslation('forms')
  const written = isObject(value) ? value : value == null ? {} : { default: value }
  const type = typeOfDeclaration(written)
  const isNumeric = type === 'integer' || type === 'number'
  const takesChoices = isNumeric || type === 'string' || type === 'list'
  const choiceTypes = isNumeric ? ['number'] : type === 'list' ? ['string', 'number'] : ['string']
  const properties: JsonObject = {
    type: { enum: [...parameterTypes], default: type },
    default: { ...defaultSchema(type), 'x-placeholder': t('parameters.required') },
    description: { type: 'string', 'x-wide': true },
    ...(takesChoices && {
      enum: { type: 'array', items: { type: choiceTypes }, 'x-placeholder': t('parameters.anyValue') },
    }),
    ...(isNumeric && { minimum: { type: 'number' }, maximum: { type: 'number' } }),
  }
  const change = (given: JsonValue | undefined): void => {
    let next = objectIn(given)
    if (next['type'] !== written['type'])
      next = withKey(next, 'default', retype(next['default'], typeOfDeclaration(next)))
    // An inferred type is written down when clearing the default would change it.
    if (typeOfDeclaration(next) !== type && next['type'] === undefined) next = { type, ...next }
    onChange(!isObject(value) && Object.keys(next).join() === 'default' ? next['default'] : next)
  }
  return <ValueInput {...props} schema={{ type: 'object', properties }} value={written} onChange={change} />
}

export function ParametersField({ value, faults, onChange }: DagFieldProps) {
  const { t } = useTranslation('forms')
  const label = t('parameters.title')
  const schema = { type: 'object', additionalProperties: { type: 'object' } }
  return (
    <FieldFrame
      name="parameters"
      label={label}
      description={t('parameters.more')}
      faults={faultsOutsideRows(faults, schema, value)}
    >
      {(names) =>
        value == null || isObject(value) ? (
          <MapRows
            {...{ schema, label, names, value, faults, onChange }}
            blank={{ type: 'string' }}
            addLabel={t('parameters.add')}
            renderValue={(props) => <Declaration {...props} />}
          />
        ) : (
          renderValue({ schema, label, names, value, onChange })
        )
      }
    </FieldFrame>
  )
}
