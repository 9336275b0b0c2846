import { useEffect, useId, useRef, useState } from 'react'
import styles from './runs.module.css'

const typingPauseMs = 250

export interface FilterTextProps {
  readonly label: string
  readonly placeholder?: string
  readonly value: string
  readonly onChange: (value: string) => void
  readonly suggestions?: readonly string[]
  /** Text that the server would refuse is marked, and not applied. */
  readonly isValid?: (text: string) => boolean
  readonly isWide?: boolean
}

/** A text filter that is applied at a pause in typing, on Enter, and when the field is left. */
export function FilterText(props: FilterTextProps) {
  const { label, placeholder = label, value, onChange, suggestions = [], isValid = () => true } = props
  const list = useId()
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined)
  // Null while the field has no focus, so that it follows the address.
  const [typed, setTyped] = useState<string | null>(null)
  useEffect(() => () => clearTimeout(timer.current), [])
  const apply = (text: string | null): void => {
    clearTimeout(timer.current)
    if (text !== null && text.trim() !== value && isValid(text)) onChange(text.trim())
  }
  return (
    <>
      <input
        type="search"
        className={styles['text']}
        data-wide={props.isWide || undefined}
        aria-label={label}
        aria-invalid={!isValid(typed ?? value)}
        placeholder={placeholder}
        maxLength={300}
        list={suggestions.length === 0 ? undefined : list}
        value={typed ?? value}
        onChange={({ target: { value: text } }) => {
          setTyped(text)
          clearTimeout(timer.current)
          timer.current = setTimeout(() => apply(text), typingPauseMs)
        }}
        onBlur={() => {
          apply(typed)
          if (typed === null || isValid(typed)) setTyped(null)
        }}
        onKeyDown={({ key }) => key === 'Enter' && apply(typed)}
      />
      <datalist id={list}>
        {suggestions.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  )
}
