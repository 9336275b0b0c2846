import type { JsonValue } from '@celeriac/core'
import { Plus, X } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { isList, objectIn, withKey } from '../document/json.ts'
import { Button, IconButton } from '../ui/button.tsx'
import type { ControlNames } from './field-frame.tsx'
import styles from './forms.module.css'
import { isReference, readScalar, showValue } from './param-kind.ts'
import { TypedInput } from './typed-input.tsx'

interface RowsProps {
  readonly title: string
  readonly names: ControlNames
  readonly value: JsonValue | undefined
  /** Called with undefined when the last row is removed. */
  readonly onChange: (value: JsonValue | undefined) => void
}

interface ListInputProps extends RowsProps {
  readonly addLabel: string
  readonly suggestions?: readonly string[]
}

/** A list of texts with one field each, so that an item can hold spaces and commas. */
export function ListInput({ title, names, value, addLabel, onChange, ...rest }: ListInputProps) {
  const { t } = useTranslation('editor')
  const items = isList(value) ? value : value == null ? [] : [value]
  const [added, setAdded] = useState<number | null>(null)
  return (
    <div className={styles['rows']}>
      {items.map((item, at) => (
        <div key={at} className={styles['row']}>
          <TypedInput<JsonValue>
            {...rest}
            id={`${names.id}-${at}`}
            aria-label={`${title} ${at + 1}`}
            autoFocus={at === added}
            value={item}
            show={showValue}
            fault=""
            read={(text) => text}
            onChange={(next) => onChange(items.with(at, next ?? ''))}
          />
          <IconButton
            icon={X}
            label={t('form.remove', { name: `${title} ${at + 1}` })}
            onPress={() => onChange(items.length === 1 ? undefined : items.toSpliced(at, 1))}
          />
        </div>
      ))}
      <Button
        icon={Plus}
        look="quiet"
        onPress={() => {
          setAdded(items.length)
          onChange([...items, ''])
        }}
      >
        {addLabel}
      </Button>
    </div>
  )
}

/** A name that has a field even while it has no value. */
export interface KnownName {
  readonly name: string
  readonly type: string
  readonly placeholder: string
}

/** Text stays text unless its name has another type, so that a header such as `007` keeps its zeros. */
function readEntry(text: string, type: string): JsonValue | null {
  if (type !== 'list') return readScalar(text, [type])
  try {
    return JSON.parse(text) as JsonValue
  } catch {
    return isReference(text) && !text.trim().startsWith('[') ? text : null
  }
}

/** A mapping with one field for each name. */
export function MappingInput(props: RowsProps & { readonly known?: readonly KnownName[] }) {
  const { title, names, value, known = [], onChange } = props
  const { t } = useTranslation('editor')
  const [newName, setNewName] = useState('')
  const entries = objectIn(value)
  const set = (name: string, next: JsonValue | undefined): void => {
    const changed = withKey(entries, name, next)
    onChange(Object.keys(changed).length === 0 ? undefined : changed)
  }
  const shown = [...new Set([...known.map(({ name }) => name), ...Object.keys(entries)])]
  const canAdd = newName.trim() !== '' && !shown.includes(newName.trim())
  const add = (): void => {
    set(newName.trim(), '')
    setNewName('')
  }
  return (
    <div className={styles['rows']}>
      {shown.map((name, at) => {
        const declared = known.find((each) => each.name === name)
        const given = Object.hasOwn(entries, name) ? entries[name] : undefined
        const type = declared?.type ?? (isList(given) ? 'list' : 'string')
        return (
          <div key={name} className={styles['row']}>
            <label htmlFor={`${names.id}-${at}`} className="ellipsis" title={name}>
              {name}
            </label>
            <TypedInput<JsonValue>
              id={`${names.id}-${at}`}
              placeholder={declared?.placeholder}
              value={given}
              show={showValue}
              fault={t('form.notAList')}
              read={(text) =>
                text === '' ? (declared === undefined ? '' : undefined) : readEntry(text, type)
              }
              onChange={(next) => set(name, next)}
            />
            {declared === undefined && (
              <IconButton icon={X} label={t('form.remove', { name })} onPress={() => set(name, undefined)} />
            )}
          </div>
        )
      })}
      <div className={styles['row']}>
        <input
          className={styles['input']}
          aria-label={`${title}: ${t('form.newName')}`}
          placeholder={t('form.newName')}
          spellCheck={false}
          value={newName}
          onChange={({ target }) => setNewName(target.value)}
          onKeyDown={({ key }) => key === 'Enter' && canAdd && add()}
        />
        <IconButton icon={Plus} label={t('form.addTo', { name: title })} isDisabled={!canAdd} onPress={add} />
      </div>
    </div>
  )
}
