import { useContext, type ChangeEvent, type InputHTMLAttributes } from 'react'
import { useTranslation } from 'react-i18next'
import { useDraft, useUnreadReport } from './drafts.tsx'
import styles from './forms.module.css'
import { Unreadable } from './read-typed.ts'
import { completeReference, ReferenceChoicesContext } from './reference-choices.ts'

export interface TypedInputProps<Value> extends Omit<
  InputHTMLAttributes<HTMLElement>,
  'value' | 'onChange' | 'onBlur' | 'className'
> {
  readonly value: Value | undefined
  readonly show: (value: Value) => string
  /** Returns undefined if nothing is given. */
  readonly read: (text: string) => Value | Unreadable | null | undefined
  readonly onChange: (value: Value | undefined) => void
  /** The message for a text that `read` answers with null. Without it, null is a value. */
  readonly fault?: string
  readonly suggestions?: readonly string[] | undefined
  /** Grows with its text. */
  readonly isMultiline?: boolean
}

interface Typed<Value> {
  readonly text: string
  /** The value when the typing began. */
  readonly start: Value | undefined
}

/**
 * Text that stands for a value. An unreadable text stays in the field, and the document goes back to its value from before
 * the typing, so it never holds the first digits of a refused number. The field follows changes made elsewhere, such as an
 * undo.
 */
export function TypedInput<Value>(props: TypedInputProps<Value>) {
  const { value, show, read, onChange, fault, suggestions: usual, isMultiline = false, ...rest } = props
  const { t } = useTranslation('forms')
  // Ids end in the input's position within its field. Their start differs each time that the form opens.
  const [draft, setDraft] = useDraft<Typed<Value>>(`text${/-.*/.exec(rest.id ?? '')?.[0] ?? ''}`)
  const textOf = (given: Value | undefined): string => (given === undefined ? '' : show(given))
  const interpret = ({ text, start }: Typed<Value>): { meant: Value | undefined; message?: string } => {
    const meant = read(text)
    if (meant instanceof Unreadable)
      return { meant: start, message: t(`unreadable.${meant.reason}`, { text: meant.text }) }
    return meant === null && fault !== undefined
      ? { meant: start, message: fault }
      : { meant: meant as Value }
  }
  const reading = draft === null ? null : interpret(draft)
  const typed = reading !== null && textOf(reading.meant) === textOf(value) ? draft : null
  const message = typed === null ? undefined : reading?.message
  useUnreadReport(message, rest['aria-label'])
  const choices = useContext(ReferenceChoicesContext)
  const suggestions =
    (typed !== null && choices !== null ? completeReference(typed.text, choices) : null) ?? usual
  const list = suggestions === undefined || isMultiline ? undefined : `${rest.id}-list`
  const text = typed?.text ?? textOf(value)
  const control = {
    ...rest,
    className: styles['input'],
    autoComplete: 'off',
    spellCheck: false,
    value: text,
    'aria-invalid': message === undefined ? rest['aria-invalid'] : true,
    onChange({ target }: ChangeEvent<HTMLInputElement | HTMLTextAreaElement>) {
      const next = { text: target.value, start: typed === null ? value : typed.start }
      const { meant } = interpret(next)
      setDraft(next)
      if (meant !== value) onChange(meant)
    },
    onBlur: () => message === undefined && setDraft(null),
  }
  return (
    <>
      {isMultiline ? (
        <textarea {...control} rows={Math.min(Math.max(text.split('\n').length, 2), 14)} />
      ) : (
        <input {...control} list={list} />
      )}
      {message !== undefined && (
        <p className={styles['fault']} role="alert">
          {t('unreadable.notApplied', { message })}{' '}
          {/^.{1,40}$/.test(textOf(value))
            ? t('unreadable.still', { value: textOf(value) })
            : t('unreadable.unchanged')}
        </p>
      )}
      {list !== undefined && (
        <datalist id={list}>
          {suggestions?.slice(0, 500).map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
      )}
    </>
  )
}
