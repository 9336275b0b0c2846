import { zoneClock } from '@celeriac/core'
import fields from '../../ui/fields.module.css'

export interface DayFieldProps {
  readonly label: string
  /** `2026-01-31`, or empty. */
  readonly value: string
  readonly onChange: (value: string) => void
}

/** The field is not controlled while it is typed in: a year passes through 0002 and 0020 on its way to 2026. */
export const DayField = ({ label, value, onChange }: DayFieldProps) => (
  <label className={fields['field']}>
    <span className={fields['label']}>{label}</span>
    <input
      type="date"
      className={fields['input']}
      max="9998-12-31"
      ref={(input) => {
        if (input !== null && input !== document.activeElement) input.value = value
      }}
      onChange={({ target }) => onChange(target.value >= '1971' ? target.value : '')}
    />
  </label>
)

/** The instant at which a day begins in a time zone, or one that many days later. Undefined if the text is no day. */
export function startOfDay(day: string, zone: string, daysLater = 0): string | undefined {
  const midnight = /^\d{4}-\d\d-\d\d$/.test(day) ? Date.parse(day) + daysLater * 86_400_000 : Number.NaN
  if (Number.isNaN(midnight)) return undefined
  const clock = zoneClock(zone)
  const guess = midnight - clock(midnight).offsetMs
  const corrected = midnight - clock(guess).offsetMs
  // Where a change of the clocks leaves midnight out, the day begins at that change.
  const isMidnight = corrected + clock(corrected).offsetMs === midnight
  return new Date(isMidnight ? corrected : Math.max(guess, corrected)).toISOString()
}
