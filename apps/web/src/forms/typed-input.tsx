import { useContext, useState, type InputHTMLAttributes } from 'react'
import styles from './forms.module.css'
import { completeReference, ReferenceChoicesContext } from './reference-choices.ts'

export interface TypedInputProps<Value> extends Omit<
  InputHTMLAttributes<HTMLInputElement>,
  'value' | 'onChange' | 'className'
> {
  readonly value: Value | undefined
  readonly show: (value: Value) => string
  /** Null: the text is none. Undefined: nothing is given. */
  readonly read: (text: string) => Value | null | undefined
  readonly onChange: (value: Value | undefined) => void
  /** Said while the text is none. */
  readonly fault: string
  readonly suggestions?: readonly string[]
}

/**
 * Text that stands for a value. While one types it may stand for none (`1e-`): the field keeps it, the document its last
 * value. When the value changes elsewhere, by an undo for instance, the field follows.
 */
export function TypedInput<Value>(props: TypedInputProps<Value>) {
  const { value, show, read, onChange, fault, suggestions: usual, ...rest } = props
  const shown = value === undefined ? '' : show(value)
  const [typed, setTyped] = useState<string | null>(null)
  const meant = typed === null ? undefined : read(typed)
  const isOwn =
    typed !== null && (meant === null || (meant === undefined ? shown === '' : show(meant) === shown))
  const choices = useContext(ReferenceChoicesContext)
  const suggestions = (isOwn && choices !== null ? completeReference(typed, choices) : null) ?? usual
  const list = suggestions === undefined ? undefined : `${rest.id}-list`
  return (
    <>
      <input
        {...rest}
        className={styles['input']}
        list={list}
        autoComplete="off"
        spellCheck={false}
        value={isOwn ? typed : shown}
        aria-invalid={rest['aria-invalid'] ?? (isOwn && meant === null ? true : undefined)}
        onChange={({ target }) => {
          setTyped(target.value)
          const next = read(target.value)
          if (next !== null) onChange(next)
        }}
        onBlur={() => setTyped(null)}
      />
      {isOwn && meant === null && (
        <p className={styles['fault']} role="alert">
          {fault}
        </p>
      )}
      {suggestions !== undefined && (
        <datalist id={list}>
          {suggestions.slice(0, 500).map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
      )}
    </>
  )
}
