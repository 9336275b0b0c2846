import { useTranslation } from 'react-i18next'
import type { ApiError } from '../../api/client.ts'
import { showValue } from '../../forms/param-kind.ts'
import { problemText } from '../../text/server-text.ts'
import { Fault } from '../../ui/fault.tsx'
import { Select, TextField } from '../../ui/fields.tsx'
import { spellDefault, type Declaration, type RunValues } from './run-values.ts'

export interface ValueFieldsProps {
  readonly declared: readonly Declaration[]
  readonly values: RunValues
  /** The answer to the last request. What it says of a value is shown at its field, and anything else below the fields. */
  readonly error: ApiError | null
  readonly onChange: (values: RunValues) => void
}

/** A field for each parameter of a document. */
export function ValueFields({ declared, values, error, onChange }: ValueFieldsProps) {
  const { t } = useTranslation('runs')
  const problems = error?.problems ?? []
  const faultOf = ({ name }: Declaration): string | null => {
    const problem = problems.find(({ path }) => path === `parameters.${name}`)
    if (problem === undefined) return null
    return problem.code === 'missing_parameter' ? t('values.missing') : problemText(problem)
  }
  const told = declared.filter((declaration) => faultOf(declaration) !== null).length
  return (
    <>
      {declared.map((declaration) => (
        <ValueField
          key={declaration.name}
          declaration={declaration}
          value={showValue(
            Object.hasOwn(values, declaration.name) ? values[declaration.name] : spellDefault(declaration),
          )}
          fault={faultOf(declaration)}
          onChange={(value) => onChange({ ...values, [declaration.name]: value })}
        />
      ))}
      {(told === 0 || told < problems.length) && <Fault error={error} />}
    </>
  )
}

interface ValueFieldProps {
  readonly declaration: Declaration
  readonly value: string
  readonly fault: string | null
  readonly onChange: (value: string) => void
}

function ValueField({ declaration, value, ...rest }: ValueFieldProps) {
  const { t } = useTranslation('runs')
  const { name, type, required, description, minimum, maximum, default_from: time } = declaration
  const choices = (type === 'boolean' ? [true, false] : declaration.enum)?.map(showValue)
  // The choices are plain JSON, so 1 also stands for a value of 1.0.
  const isChosen = (choice: string): boolean =>
    choice === value || (type === 'number' && `${choice}.0` === value)
  const field = { ...rest, label: required ? `${name} *` : name, isRequired: required }
  if (choices !== undefined && type !== 'list')
    return (
      <Select
        {...field}
        hint={description}
        value={choices.find(isChosen) ?? null}
        choices={choices.map((choice) => ({ value: choice, label: choice }))}
      />
    )
  const hints = [
    description,
    t(`values.${type}`),
    choices?.join(', '),
    minimum !== undefined && `≥ ${minimum}`,
    maximum !== undefined && `≤ ${maximum}`,
  ]
  return (
    <TextField
      {...field}
      // A field of one line would drop the line breaks of a value at the first key.
      {...(value.includes('\n') && { lines: 4 })}
      hint={hints.filter(Boolean).join(' · ')}
      placeholder={time === undefined ? showValue(spellDefault(declaration)) : t('values.fromTime', { time })}
      value={value}
    />
  )
}
