import { X } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useTypeName } from '../table/type-names.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import type { ColumnChoice } from './columns-at.ts'
import styles from './forms.module.css'
import { GuessNote } from './guess-note.tsx'
import type { ValueInputProps } from './value-props.ts'

export interface ColumnsFieldProps {
  readonly label: string
  readonly names: ValueInputProps['names']
  /** Null: all, or none; the placeholder says which. */
  readonly value: readonly string[] | null
  readonly known: readonly ColumnChoice[] | null
  readonly placeholder: string
  readonly onChange: (value: readonly string[]) => void
}

/** Names beyond these are a number: the list is one click away. */
const shownChips = 6

/** Several columns: the chosen ones as chips, all that arrive in a list to choose from. */
export function ColumnsField({ label, names, value, known, placeholder, onChange }: ColumnsFieldProps) {
  const { t } = useTranslation('editor')
  const [isOpen, setOpen] = useState(false)
  const chosen = value ?? []
  const isUnknown = (name: string): boolean => known !== null && !known.some((column) => column.name === name)
  return (
    <>
      {chosen.length > 0 && (
        <div className={styles['chips']}>
          {chosen.slice(0, shownChips).map((name) => (
            <span
              key={name}
              className={styles['chip']}
              data-unknown={isUnknown(name) || undefined}
              title={isUnknown(name) ? t('columns.unknown', { name }) : name}
            >
              <span>{name}</span>
              <button
                type="button"
                aria-label={t('columns.remove', { name })}
                onClick={() => onChange(chosen.filter((other) => other !== name))}
              >
                <X size={12} aria-hidden />
              </button>
            </span>
          ))}
          {chosen.length > shownChips && <span>+{chosen.length - shownChips}</span>}
        </div>
      )}
      <Button
        id={names.id}
        aria-labelledby={`${names['aria-labelledby']} ${names.id}`}
        aria-describedby={names['aria-describedby'] ?? ''}
        onPress={() => setOpen(true)}
      >
        {value === null
          ? placeholder
          : known === null
            ? t('columns.chosen', { count: chosen.length })
            : t('columns.chosenOf', { count: chosen.length, all: known.length })}
      </Button>
      {isOpen && (
        <ColumnsDialog
          title={label}
          value={chosen}
          known={known}
          onClose={() => setOpen(false)}
          onChange={onChange}
        />
      )}
    </>
  )
}

interface ColumnsDialogProps extends Pick<ColumnsFieldProps, 'known' | 'onChange'> {
  readonly title: string
  readonly value: readonly string[]
  readonly onClose: () => void
}

/** More than these are found by searching. */
const shownColumns = 300

function ColumnsDialog({ title, value, known, onChange, onClose }: ColumnsDialogProps) {
  const { t } = useTranslation('editor')
  const { t: common } = useTranslation()
  const typeName = useTypeName()
  const [chosen, setChosen] = useState(value)
  const [search, setSearch] = useState('')
  const all = [
    ...(known ?? []),
    ...chosen
      .filter((name) => known?.some((column) => column.name === name) !== true)
      .map((name): ColumnChoice => ({ name, type: null, nulls: null })),
  ]
  const wanted = search.trim()
  const found = all.filter(({ name }) => name.toLowerCase().includes(wanted.toLowerCase()))
  const isNew = wanted !== '' && !all.some(({ name }) => name === wanted)
  const change = (names: readonly string[], isOn: boolean): void => {
    const rest = chosen.filter((name) => !names.includes(name))
    const next = isOn ? [...rest, ...names] : rest
    // In the order of the table; what is typed comes last.
    const place = new Map(all.map(({ name }, index) => [name, index]))
    const rank = (name: string): number => place.get(name) ?? all.length
    setChosen(next.toSorted((a, b) => rank(a) - rank(b)))
  }
  const add = (): void => {
    change(
      wanted
        .split(/[,;\n\t]/)
        .map((name) => name.trim())
        .filter((name) => name !== ''),
      true,
    )
    setSearch('')
  }
  return (
    <Dialog
      title={title}
      isOpen
      onClose={onClose}
      actions={
        <>
          <Button onPress={onClose}>{common('action.cancel')}</Button>
          <Button
            look="main"
            onPress={() => {
              onChange(chosen)
              onClose()
            }}
          >
            {common('action.apply')}
          </Button>
        </>
      }
    >
      <div className={styles['form']}>
        {known === null && <p className={styles['note']}>{t('columns.notKnown')}</p>}
        <GuessNote />
        <input
          className={styles['input']}
          type="search"
          autoFocus
          aria-label={t('columns.search')}
          placeholder={t('columns.search')}
          value={search}
          onChange={({ target }) => setSearch(target.value)}
          onKeyDown={(event) => {
            if (event.key !== 'Enter') return
            event.preventDefault()
            const [only] = found
            if (isNew && found.length === 0) add()
            else if (only !== undefined && found.length === 1)
              change([only.name], !chosen.includes(only.name))
          }}
        />
        <div className={styles['bar']}>
          <Button
            onPress={() =>
              change(
                found.map(({ name }) => name),
                true,
              )
            }
          >
            {t('columns.all')}
          </Button>
          <Button
            onPress={() =>
              change(
                found.map(({ name }) => name),
                false,
              )
            }
          >
            {t('columns.none')}
          </Button>
          {all.some(({ type }) => type === 'number' || type === 'integer') && (
            <Button
              onPress={() => {
                const numeric = found.filter(({ type }) => type === 'number' || type === 'integer')
                change(
                  found.map(({ name }) => name),
                  false,
                )
                setChosen(numeric.map(({ name }) => name))
              }}
            >
              {t('columns.numeric')}
            </Button>
          )}
          {isNew && <Button onPress={add}>{t('columns.add', { name: wanted })}</Button>}
          <span className={styles['note']} role="status">
            {t('columns.chosenOf', { count: chosen.length, all: all.length })}
          </span>
        </div>
        <div className={styles['columns']} role="group" aria-label={title}>
          {found.slice(0, shownColumns).map(({ name, type, nulls, isCounted }) => (
            <label key={name}>
              <input
                type="checkbox"
                checked={chosen.includes(name)}
                onChange={({ target }) => change([name], target.checked)}
              />
              {name}
              <small>
                {type === null
                  ? known?.some((column) => column.name === name) !== true && t('columns.typed')
                  : typeName(type)}
                {isCounted === true &&
                  nulls !== null &&
                  nulls > 0 &&
                  ` · ${t('columns.nulls', { count: nulls })}`}
              </small>
            </label>
          ))}
        </div>
      </div>
    </Dialog>
  )
}
