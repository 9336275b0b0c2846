import type { AlgorithmManifest } from '@celeriac/dag'
import { useTranslation } from 'react-i18next'
import { Select, TextField } from '../ui/fields.tsx'
import styles from './params-fields.module.css'
import { paramsOf, type ParamTexts } from './params.ts'

export interface ParamsFieldsProps {
  readonly manifest: AlgorithmManifest
  readonly texts: ParamTexts
  readonly onChange: (texts: ParamTexts) => void
  readonly faultAt: (name: string) => string | null
}

export function ParamsFields({ manifest, texts, onChange, faultAt }: ParamsFieldsProps) {
  const { t, i18n } = useTranslation('models')
  const params = paramsOf(manifest)
  const isFaulty = params.some(({ name }) => faultAt(name) !== null)
  return (
    <details className={styles['fold']} {...(isFaulty && { open: true })}>
      <summary>{t('train.params', { count: params.length })}</summary>
      <div>
        {params.map(({ name, title, cnTitle, description, usual, choices }) => {
          const field = {
            label: i18n.language === 'zh' ? cnTitle : title,
            hint: description,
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
