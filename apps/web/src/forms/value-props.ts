import type { JsonObject, JsonValue } from '@celeriac/core'
import type { ReactNode } from 'react'
import type { ControlNames, FieldFault } from './field-frame.tsx'

/** What the control of any value gets. */
export interface ValueInputProps {
  readonly schema: JsonObject
  /** Names the control, and prefixes the names of its parts. */
  readonly label: string
  /** The prefix for the names of a record's fields. Default: `label`. */
  readonly rowLabel?: string
  readonly names: Partial<ControlNames> & { readonly id: string; readonly 'aria-label'?: string }
  readonly value: JsonValue | undefined
  /** The caller shows the messages. The control uses them for its rows and to mark places in code. */
  readonly faults?: readonly FieldFault[] | undefined
  /** Called with undefined when the control is emptied. */
  readonly onChange: (value: JsonValue | undefined) => void
  /** Draws a nested value. Row editors get it passed, so that they need not import this module. */
  readonly renderValue?: (props: ValueInputProps) => ReactNode
}

export type NestingProps = ValueInputProps & Required<Pick<ValueInputProps, 'renderValue'>>
