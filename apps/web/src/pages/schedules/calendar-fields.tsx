import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { Checkbox, Select, TextField } from '../../ui/fields.tsx'
import {
  allWeekdays,
  defaultTimes,
  formatWeekday,
  parseCalendarTimes,
  toCron,
  type CalendarTimes,
} from './calendar-times.ts'
import { listZones } from './schedule-times.ts'
import styles from './schedules.module.css'

interface CalendarFieldsProps {
  readonly cron: string
  readonly timezone: string
  readonly onChange: (change: { readonly cron: string } | { readonly timezone: string }) => void
}

const repeats = ['daily', 'weekly', 'monthly', 'custom'] as const
/** A later day would skip the shorter months. */
const daysOfMonth = Array.from({ length: 28 }, (_, index) => String(index + 1))

/** Edits a cron expression as days and a time, or as text. */
export function CalendarFields({ cron, timezone, onChange }: CalendarFieldsProps) {
  const { t, i18n } = useTranslation(['schedules', 'common'])
  // The text field must stay while somebody types, even if the expression becomes a simple one.
  const [isCustom, setCustom] = useState(false)
  // The draft keeps a half-typed time, and the days of the other kinds of repetition.
  const [draft, setDraft] = useState<{ readonly cron: string; readonly times: CalendarTimes } | null>(null)
  const parsed = parseCalendarTimes(cron)
  const times = draft?.cron === cron ? draft.times : (parsed ?? defaultTimes)
  const repeat = isCustom || parsed === null ? 'custom' : times.repeat
  const change = (part: Partial<CalendarTimes>): void => {
    const next = { ...times, ...part }
    if (next.weekdays.length === 0) return
    const written = toCron({ ...next, time: next.time || (parsed ?? defaultTimes).time })
    setDraft({ cron: written, times: next })
    onChange({ cron: written })
  }
  const toggleDay = (day: number, isOn: boolean): void =>
    change({ weekdays: allWeekdays.filter((each) => (each === day ? isOn : times.weekdays.includes(each))) })
  return (
    <>
      <Select
        label={t('repeat')}
        value={repeat}
        choices={repeats.map((value) => ({ value, label: t(`repeats.${value}`) }))}
        onChange={(chosen) => {
          setCustom(chosen === 'custom')
          if (chosen !== 'custom') change({ repeat: chosen })
        }}
      />
      {repeat === 'weekly' && (
        <fieldset className={styles['weekdays']}>
          <legend className="hint">{t('weekdays')}</legend>
          {allWeekdays.map((day) => (
            <Checkbox
              key={day}
              label={formatWeekday(day, i18n.language, 'short')}
              isSelected={times.weekdays.includes(day)}
              onChange={(isOn) => toggleDay(day, isOn)}
            />
          ))}
        </fieldset>
      )}
      {repeat === 'monthly' && (
        <Select
          label={t('dayOfMonth')}
          value={String(times.dayOfMonth)}
          choices={daysOfMonth.map((value) => ({ value, label: value }))}
          onChange={(day) => change({ dayOfMonth: Number(day) })}
        />
      )}
      <div className={styles['two']}>
        {repeat === 'custom' ? (
          <TextField
            isMono
            label={t('cronLabel')}
            hint={t('cronHint')}
            value={cron}
            onChange={(text) => {
              setCustom(true)
              onChange({ cron: text })
            }}
          />
        ) : (
          <TextField
            type="time"
            label={t('timeOfDay')}
            value={times.time}
            onChange={(time) => change({ time })}
          />
        )}
        <Select
          label={t('common:preferences.zone')}
          choices={listZones(timezone)}
          value={timezone}
          onChange={(zone) => onChange({ timezone: zone })}
        />
      </div>
    </>
  )
}
