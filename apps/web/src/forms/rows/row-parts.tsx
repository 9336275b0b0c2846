/** The frame that all row editors share. */
import type { JsonObject } from '@celeriac/core'
import { ArrowUp, Plus, X } from 'lucide-react'
import { useLayoutEffect, useRef, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { Button, IconButton } from '../../ui/button.tsx'
import { FaultLines, useLeaving, type FieldFault } from '../field-frame.tsx'
import { shapeOf, titleIn } from '../value-shape.ts'
import styles from './rows.module.css'

/** Returns the heading of a cell: its schema's title, a translation of a common name, or the name itself. */
export function useHeading(): (name: string, schema?: JsonObject) => string {
  const { t, i18n } = useTranslation('forms')
  const known: Readonly<Record<string, string>> = t('fields', { returnObjects: true })
  return (name, schema = {}) =>
    titleIn(schema, i18n.language) ?? (Object.hasOwn(known, name) ? known[name] : undefined) ?? name
}

/** Whether a control needs the whole width of its row. */
export const isWide = (schema: JsonObject): boolean =>
  !['choice', 'switch', 'scalar', 'any'].includes(shapeOf(schema))

interface RowsProps {
  readonly label: string
  readonly id: string
  /** Headings above rows of two cells. */
  readonly headings?: readonly string[] | undefined
  readonly count: number
  readonly addLabel?: string | undefined
  readonly onAdd: () => void
  readonly children: ReactNode
}

/** A new row gets the focus. When a row is removed, the focus goes to the Add button. */
export function Rows({ label, id, headings, count, addLabel, onAdd, children }: RowsProps) {
  const { t } = useTranslation('forms')
  const frame = useRef<HTMLDivElement>(null)
  const pressed = useRef<'add' | 'row' | null>(null)
  useLayoutEffect(() => {
    const add = frame.current?.lastElementChild
    if (pressed.current === 'add')
      add?.previousElementSibling?.querySelector<HTMLElement>('input, select')?.focus()
    else if (
      pressed.current === 'row' &&
      document.activeElement === document.body &&
      add instanceof HTMLElement
    )
      add.focus()
    pressed.current = null
  }, [count])
  return (
    <div ref={frame} id={id} className={styles['rows']} onFocus={() => (pressed.current ??= 'row')}>
      {headings !== undefined && count > 0 && (
        <div className={styles['headings']} aria-hidden>
          {headings.map((heading, at) => (
            <span key={at}>{heading}</span>
          ))}
        </div>
      )}
      {children}
      <Button
        icon={Plus}
        look="quiet"
        aria-label={addLabel ?? t('rows.addTo', { name: label })}
        onPress={() => {
          pressed.current = 'add'
          onAdd()
        }}
      >
        {addLabel ?? t('rows.add')}
      </Button>
    </div>
  )
}

interface RowProps {
  readonly label: string
  /** A row of several lines gets a border, and its cells stand below each other. */
  readonly isCard: boolean
  readonly faults: readonly FieldFault[]
  readonly onMoveUp?: (() => void) | undefined
  readonly onRemove: () => void
  readonly children: ReactNode
}

export function Row({ label, isCard, faults, onMoveUp, onRemove, children }: RowProps) {
  const { t } = useTranslation('forms')
  const [wasLeft, onBlur] = useLeaving()
  return (
    <div
      className={styles['row']}
      data-card={isCard || undefined}
      onBlur={onBlur}
      role="group"
      aria-label={t('rows.row', { name: label })}
    >
      <div className={styles['cells']}>{children}</div>
      <div className={styles['actions']}>
        <IconButton icon={X} label={t('rows.remove', { name: label })} onPress={onRemove} />
        {onMoveUp !== undefined && (
          <IconButton icon={ArrowUp} label={t('rows.moveUp', { name: label })} onPress={onMoveUp} />
        )}
      </div>
      {faults.length > 0 && (
        <div className={styles['faults']}>
          <FaultLines faults={faults} wasLeft={wasLeft} />
        </div>
      )}
    </div>
  )
}
