import { ExactNumber, type JsonObject, type JsonValue } from '@celeriac/core'
import { CircleHelp, RotateCcw } from 'lucide-react'
import { useContext, useId, useState, type FocusEvent, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { EditorContext } from '../canvas/editor-state.ts'
import { IconButton } from '../ui/button.tsx'
import { DraftScope, LabelContext } from './drafts.tsx'
import styles from './forms.module.css'
import { shapeOf } from './value-shape.ts'

/** A problem as a field shows it; its suggestion is one click away. */
export interface FieldFault {
  readonly message: string
  /** The keys and list positions that lead from the field to the faulty part. */
  readonly below?: readonly string[]
  /** The place inside a text of code, counted from 1. */
  readonly position?: { readonly line: number; readonly column?: number } | undefined
  readonly isWarning?: boolean
  /** Nothing was entered. That is a hint until the field has been left, and then an error. */
  readonly isUnfilled?: boolean
  readonly fix?: { readonly label: string; readonly act: () => void } | null
}

/** The faults of one row or part, with their steps counted from there. */
export const faultsBelow = (faults: readonly FieldFault[] | undefined, key: string): readonly FieldFault[] =>
  (faults ?? []).flatMap(({ below = [], ...fault }) =>
    below[0] === key ? [{ ...fault, below: below.slice(1) }] : [],
  )

/** The faults that no row of this value shows. */
export function faultsOutsideRows(
  faults: readonly FieldFault[] | undefined,
  schema: JsonObject,
  value: JsonValue | undefined,
): readonly FieldFault[] | undefined {
  if (
    typeof value !== 'object' ||
    value === null ||
    value instanceof ExactNumber ||
    !['list', 'map'].includes(shapeOf(schema))
  )
    return faults
  return faults?.filter(({ below: [key] = [] }) => key === undefined || !Object.keys(value).includes(key))
}

export interface FieldFrameProps {
  readonly label: string
  /** The key of unreadable input, which must be the same in every language. */
  readonly name?: string
  readonly description?: string | undefined
  readonly isRequired?: boolean
  /** Stands in the document: can be taken out, so that the default counts. */
  readonly onReset?: (() => void) | undefined
  /** Further buttons beside the label. */
  readonly actions?: ReactNode
  readonly faults?: readonly FieldFault[] | undefined
  /** Gets what the control needs to be named and described. */
  readonly children: (names: ControlNames) => ReactNode
}

export interface ControlNames {
  readonly id: string
  readonly 'aria-labelledby': string
  readonly 'aria-describedby': string
  readonly 'aria-invalid': boolean | undefined
}

/** Whether the focus has left the element that gets the returned blur handler. */
export function useLeaving(): readonly [boolean, (event: FocusEvent) => void] {
  const [wasLeft, setLeft] = useState(false)
  return [
    wasLeft,
    ({ currentTarget, relatedTarget }) => setLeft(wasLeft || !currentTarget.contains(relatedTarget)),
  ]
}

/** Name, explanation and problems around one control. */
export function FieldFrame(props: FieldFrameProps) {
  const { label, description, isRequired = false, onReset, actions, faults = [], children } = props
  const { t } = useTranslation('editor')
  const id = useId()
  const editor = useContext(EditorContext)
  const [wasLeft, onBlur] = useLeaving()
  const isInvalid = faults.some(
    ({ isWarning, isUnfilled }) => isWarning !== true && (wasLeft || isUnfilled !== true),
  )
  return (
    <div
      className={styles['field']}
      role="group"
      aria-labelledby={`${id}-label`}
      onBlur={onBlur}
      onFocus={() => editor?.session.endBurst()}
      // Some browsers do not focus what is clicked, and each choice is a step of its own.
      onChangeCapture={({ target }) =>
        target.matches('select, [type=checkbox]') && editor?.session.endBurst()
      }
    >
      <div className={styles['head']}>
        <label id={`${id}-label`} htmlFor={id}>
          {label}
          {isRequired && (
            <span className={styles['required']} title={t('form.required')}>
              {' '}
              *
            </span>
          )}
        </label>
        {actions}
        {description !== undefined && (
          <IconButton icon={CircleHelp} label={description} excludeFromTabOrder />
        )}
        {onReset !== undefined && (
          <IconButton icon={RotateCcw} label={t('form.reset', { name: label })} onPress={onReset} />
        )}
      </div>
      <DraftScope name={props.name ?? label}>
        <LabelContext value={label}>
          {children({
            id,
            'aria-labelledby': `${id}-label`,
            'aria-describedby': `${id}-more`,
            'aria-invalid': isInvalid || undefined,
          })}
        </LabelContext>
      </DraftScope>
      <div id={`${id}-more`}>
        <span className="unseen">{description}</span>
        <FaultLines faults={faults} wasLeft={wasLeft} />
      </div>
    </div>
  )
}

/** Sentences about a value, each with its suggestion one click away. */
export const FaultLines = ({
  faults,
  wasLeft = false,
}: {
  readonly faults: readonly FieldFault[]
  readonly wasLeft?: boolean
}) =>
  faults.map(({ message, isWarning, isUnfilled, fix }, index) => (
    <p
      key={index}
      className={styles['fault']}
      data-tone={isUnfilled === true && !wasLeft ? 'idle' : isWarning === true ? 'warn' : 'bad'}
    >
      {message}{' '}
      {fix !== null && fix !== undefined && (
        <button type="button" onClick={fix.act}>
          {fix.label}
        </button>
      )}
    </p>
  ))
