import { useId, type ComponentProps } from 'react'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import styles from '../ui/fields.module.css'

export interface SuggestFieldProps {
  readonly label: string
  readonly value: string
  readonly onChange: (value: string) => void
  readonly suggestions: readonly string[]
  readonly hint?: string | undefined
  readonly fault?: string | null | undefined
  readonly input?: ComponentProps<'input'>
}

/** A text field that suggests known names, and accepts any other. */
export function SuggestField({ label, value, onChange, suggestions, hint, fault, input }: SuggestFieldProps) {
  const id = useId()
  return (
    <div className={styles['field']}>
      <label htmlFor={id} className={styles['label']}>
        {label}
      </label>
      <input
        {...input}
        id={id}
        className={styles['input']}
        list={`${id}-list`}
        autoComplete="off"
        spellCheck={false}
        value={value}
        aria-invalid={Boolean(fault)}
        data-invalid={Boolean(fault) || undefined}
        aria-describedby={fault || hint ? `${id}-note` : undefined}
        onChange={({ target }) => onChange(target.value)}
      />
      <datalist id={`${id}-list`}>
        {suggestions.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      {(fault || hint) && (
        <span
          id={`${id}-note`}
          className={fault ? styles['fault'] : 'hint'}
          role={fault ? 'alert' : undefined}
        >
          {fault || hint}
        </span>
      )}
    </div>
  )
}

/** The queues of plain tasks, each with its live workers. */
export const useTaskQueues = (isOff = false) =>
  useRead(requests.listQueues({ worker_limit: 0 }), { isOff }).data?.items.filter(
    ({ use }) => use === 'tasks',
  ) ?? []

export function QueueField(props: Omit<SuggestFieldProps, 'suggestions'>) {
  return <SuggestField {...props} suggestions={[...new Set(useTaskQueues().map(({ queue }) => queue))]} />
}
