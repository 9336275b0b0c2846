import { Columns3 } from 'lucide-react'
import { useState } from 'react'
import { Dialog, DialogTrigger, Popover } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { Button } from '../../ui/button.tsx'
import { Checkbox, TextField } from '../../ui/fields.tsx'
import type { ValueColumn } from './experiment-rows.ts'
import styles from './experiments.module.css'

const mostListed = 100

export interface ColumnPickerProps {
  readonly columns: readonly ValueColumn[]
  readonly shown: readonly ValueColumn[]
  /** Null brings back the usual columns. */
  readonly onChange: (shown: readonly ValueColumn[] | null) => void
}

export function ColumnPicker({ columns, shown, onChange }: ColumnPickerProps) {
  const { t } = useTranslation('experiments')
  const [search, setSearch] = useState('')
  const found = columns.filter(({ key }) => key.toLowerCase().includes(search.trim().toLowerCase()))
  const toggle = (column: ValueColumn, isShown: boolean): void =>
    onChange(columns.filter((each) => (each === column ? isShown : shown.includes(each))))
  return (
    <DialogTrigger>
      <Button icon={Columns3}>{t('columns.button', { shown: shown.length, all: columns.length })}</Button>
      <Popover placement="bottom end" className={styles['popover'] ?? ''}>
        <Dialog aria-label={t('columns.title')} className={styles['picker'] ?? ''}>
          <TextField type="search" label={t('columns.find')} value={search} onChange={setSearch} />
          <div className={styles['groups']}>
            {(['metrics', 'parameters'] as const).map((kind) => {
              const group = found.filter((column) => column.kind === kind)
              return (
                <fieldset key={kind}>
                  <legend>{t(`columns.${kind}`)}</legend>
                  {group.slice(0, mostListed).map((column) => (
                    <Checkbox
                      key={column.id}
                      label={column.key}
                      isSelected={shown.includes(column)}
                      onChange={(isShown) => toggle(column, isShown)}
                    />
                  ))}
                  {group.length === 0 && <span className="hint">{t('columns.none')}</span>}
                  {group.length > mostListed && (
                    <span className="hint">{t('columns.more', { count: group.length - mostListed })}</span>
                  )}
                </fieldset>
              )
            })}
          </div>
          <Button onPress={() => onChange(null)}>{t('columns.reset')}</Button>
        </Dialog>
      </Popover>
    </DialogTrigger>
  )
}
