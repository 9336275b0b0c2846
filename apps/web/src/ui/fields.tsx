import { ChevronDown } from 'lucide-react'
import { useId, type ReactNode } from 'react'
import {
  Button,
  Checkbox as AriaCheckbox,
  FieldError,
  Input,
  Label,
  ListBox,
  ListBoxItem,
  Popover,
  Select as AriaSelect,
  SelectValue,
  Text,
  TextArea,
  TextField as AriaTextField,
  type Key,
} from 'react-aria-components'
import styles from './fields.module.css'

interface FieldProps {
  readonly label: string
  /** A sentence below the field. */
  readonly hint?: ReactNode
  /** What is wrong with the value. */
  readonly fault?: string | null | undefined
  readonly isRequired?: boolean
  readonly isDisabled?: boolean
}

/** Faults are told, not enforced: the browser would keep a form from being sent again while one of them is shown. */
const validationBehavior = 'aria'

export interface TextFieldProps extends FieldProps {
  readonly value: string
  readonly onChange: (value: string) => void
  readonly type?: 'text' | 'password' | 'email' | 'search' | 'number' | 'date' | 'time'
  readonly placeholder?: string
  readonly lines?: number
  readonly isMono?: boolean
  /** Values to offer. Others can still be typed. */
  readonly suggestions?: readonly string[] | undefined
  readonly autoComplete?: string
  readonly autoFocus?: boolean
}

export function TextField(props: TextFieldProps) {
  const { label, hint, fault, lines, isMono, placeholder, suggestions, value, onChange, ...rest } = props
  const listId = useId()
  const input = { className: styles['input'] ?? '', placeholder, 'data-mono': isMono || undefined }
  return (
    <AriaTextField
      {...rest}
      value={value}
      onChange={onChange}
      isInvalid={Boolean(fault)}
      validationBehavior={validationBehavior}
      className={styles['field'] ?? ''}
    >
      <Label className={styles['label'] ?? ''}>{label}</Label>
      {lines === undefined ? (
        <Input {...input} list={suggestions && listId} />
      ) : (
        <TextArea {...input} rows={lines} />
      )}
      {suggestions && (
        <datalist id={listId}>
          {suggestions.map((each) => (
            <option key={each} value={each}>
              {each}
            </option>
          ))}
        </datalist>
      )}
      {hint !== undefined && (
        <Text slot="description" className="hint">
          {hint}
        </Text>
      )}
      <FieldError className={styles['fault'] ?? ''}>{fault}</FieldError>
    </AriaTextField>
  )
}

export interface Choice<Value extends string> {
  readonly value: Value
  readonly label: string
  readonly detail?: string
}

export interface SelectProps<Value extends string> extends FieldProps {
  readonly value: Value | null
  readonly choices: readonly Choice<Value>[]
  readonly onChange: (value: Value) => void
  readonly placeholder?: string
  /** The label is read aloud, but not shown. */
  readonly isLabelHidden?: boolean
}

export function Select<Value extends string>(props: SelectProps<Value>) {
  const { label, hint, fault, value, choices, onChange, placeholder, isLabelHidden, ...rest } = props
  return (
    <AriaSelect
      {...rest}
      // A list without choices does not open, so a click before they have loaded would be lost.
      {...(choices.length === 0 && { isDisabled: true })}
      {...(isLabelHidden === true ? { 'aria-label': label } : {})}
      value={value}
      onChange={(key: Key | null) => key !== null && onChange(String(key) as Value)}
      isInvalid={Boolean(fault)}
      validationBehavior={validationBehavior}
      className={styles['field'] ?? ''}
    >
      {isLabelHidden !== true && <Label className={styles['label'] ?? ''}>{label}</Label>}
      <Button className={styles['select'] ?? ''}>
        {/* Names the button, together with the label. */}
        <SelectValue>
          {() => choices.find((choice) => choice.value === value)?.label ?? value ?? placeholder ?? '–'}
        </SelectValue>
        <ChevronDown size={15} aria-hidden />
      </Button>
      {hint !== undefined && (
        <Text slot="description" className="hint">
          {hint}
        </Text>
      )}
      <FieldError className={styles['fault'] ?? ''}>{fault}</FieldError>
      <Popover className={styles['popover'] ?? ''}>
        <ListBox
          className={styles['list'] ?? ''}
          items={choices.map((choice) => ({ id: choice.value, ...choice }))}
        >
          {(choice) => (
            <ListBoxItem id={choice.value} textValue={choice.label} className={styles['option'] ?? ''}>
              {choice.label}
              {choice.detail !== undefined && <small>{choice.detail}</small>}
            </ListBoxItem>
          )}
        </ListBox>
      </Popover>
    </AriaSelect>
  )
}

export interface CheckboxProps {
  readonly label: ReactNode
  readonly isSelected: boolean
  readonly onChange: (isSelected: boolean) => void
  readonly isDisabled?: boolean
}

export function Checkbox({ label, ...rest }: CheckboxProps) {
  return (
    <AriaCheckbox {...rest} className={styles['checkbox'] ?? ''}>
      <span className={styles['box']} aria-hidden />
      {label}
    </AriaCheckbox>
  )
}
