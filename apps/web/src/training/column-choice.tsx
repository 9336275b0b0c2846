import { useTranslation } from 'react-i18next'
import { Button } from '../ui/button.tsx'
import { Checkbox } from '../ui/fields.tsx'
import styles from './column-choice.module.css'
import { Small } from '../ui/tag.tsx'

export interface ColumnChoiceProps {
  readonly label: string
  readonly columns: readonly { readonly name: string; readonly type?: string }[]
  readonly value: readonly string[]
  readonly onChange: (names: readonly string[]) => void
  readonly fault?: string | null
}

/** Any number of columns, in the order of the table. */
export function ColumnChoice({ label, columns, value, onChange, fault }: ColumnChoiceProps) {
  const { t } = useTranslation('data')
  const names = columns.map(({ name }) => name)
  const chosen = new Set(value)
  const set = (name: string, isChosen: boolean): void =>
    onChange(names.filter((each) => (each === name ? isChosen : chosen.has(each))))
  return (
    <fieldset className={styles['choice']}>
      <legend>
        {label} <Small>{t('chosen', { count: chosen.size, all: columns.length })}</Small>
      </legend>
      <div className={styles['buttons']}>
        <Button look="quiet" onPress={() => onChange(names)}>
          {t('all')}
        </Button>
        <Button look="quiet" onPress={() => onChange([])}>
          {t('none')}
        </Button>
      </div>
      <div className={styles['columns']}>
        {columns.map(({ name, type }) => (
          <Checkbox
            key={name}
            isSelected={chosen.has(name)}
            onChange={(isChosen) => set(name, isChosen)}
            label={
              <span>
                {name} {type !== undefined && <Small>{t(`type.${type}` as 'type.string')}</Small>}
              </span>
            }
          />
        ))}
      </div>
      {fault !== null && fault !== undefined && <p className={styles['fault']}>{fault}</p>}
    </fieldset>
  )
}
