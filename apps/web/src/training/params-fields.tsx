import type { AlgorithmManifest } from '@celeriac/dag'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { titleIn } from '../forms/value-shape.ts'
import { Select, TextField } from '../ui/fields.tsx'
import styles from './params-fields.module.css'
import { findRoundedParams, paramsOf, type ParamTexts } from './params.ts'

export interface ParamsFieldsProps {
  readonly manifest: AlgorithmManifest
  /** Parameters that the form asks for elsewhere. */
  readonly without?: readonly string[]
  readonly texts: ParamTexts
  readonly onChange: (texts: ParamTexts) => void
  readonly faultAt: (name: string) => string | null
}

export function ParamsFields({
  manifest,
  without = [],
  texts,
  onChange,
  faultAt: serverFaultAt,
}: ParamsFieldsProps) {
  const { t, i18n } = useTranslation('models')
  const params = paramsOf(manifest).filter(({ name }) => !without.includes(name))
  const { t: forms } = useTranslation('forms')
  const rounded = findRoundedParams(manifest, texts)
  const faultAt = (name: string): string | null => {
    const number = rounded.get(name)
    return number === undefined
      ? serverFaultAt(name)
      : forms(`unreadable.${number.reason}`, { text: number.text })
  }
  const isFaulty = params.some(({ name }) => faultAt(name) !== null)
  // A fault opens the section, and it stays open while the fault is being fixed.
  const [isOpen, setOpen] = useState(false)
  return (
    <details
      className={styles['fold']}
      open={isOpen || isFaulty}
      onToggle={({ currentTarget }) => setOpen(currentTarget.open)}
    >
      <summary>{t('train.params', { count: params.length })}</summary>
      <div>
        {params.map(({ name, schema, usual, choices }) => {
          const field = {
            label: titleIn(schema, i18n.language) ?? name,
            hint: schema.description,
            fault: faultAt(name),
            onChange: (text: string) => onChange({ ...texts, [name]: text }),
          }
          const value = texts[name] ?? usual
          return choices === null ? (
            <TextField key={name} {...field} value={value} placeholder={t('train.noValue')} />
          ) : (
            <Select
              key={name}
              {...field}
              value={value}
              choices={choices.map((choice) => ({
                value: choice,
                label: choice === '' ? t('train.noValue') : choice,
              }))}
            />
          )
        })}
      </div>
    </details>
  )
}
