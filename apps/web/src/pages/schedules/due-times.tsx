import type { BodyOf } from '@celeriac/client'
import type { SchedulePreviewView, ScheduleView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useTranslation } from 'react-i18next'
import { api, requests, type ApiError } from '../../api/client.ts'
import { usePreferences } from '../../app/preferences.ts'
import { errorText } from '../../text/server-text.ts'
import { useFormats } from '../../ui/format.tsx'
import { alignDueTimes, zoneOf } from './schedule-times.ts'
import styles from './schedules.module.css'

interface DueTimesProps {
  readonly when: ScheduleView['when']
  /** The stored schedule that has these times, if there is one. */
  readonly stored?: ScheduleView | undefined
}

/** The next five due times in the zone of the page, like all other times. The schedule's own clock is added if it differs. */
export function DueTimes({ when, stored }: DueTimesProps) {
  const { t } = useTranslation('schedules')
  const { instant, zone } = useFormats()
  const { language } = usePreferences()
  const request = requests.previewSchedule({ when } as BodyOf<'previewSchedule'>)
  const { data, error } = useQuery<SchedulePreviewView, ApiError>({
    queryKey: [request.path, when, stored?.next_due_at],
    queryFn: () => api.send(request),
    retry: false,
  })
  const own = zoneOf(when)
  if (error !== null)
    return (
      <p className={styles['fault']}>
        {errorText({ code: error.code, message: error.problems[0]?.message ?? error.message })}
      </p>
    )
  if (data === undefined) return <p>…</p>
  const times = stored === undefined ? data.due_at : alignDueTimes(data.due_at, stored)
  if (times.length === 0) return <p>{t('never')}</p>
  const inZone = new Intl.DateTimeFormat(language, {
    weekday: 'short',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
    ...(own === null ? {} : { timeZone: own }),
  })
  return (
    <ol className={styles['times']} aria-label={t('next')}>
      {times.map((due) => (
        <li key={due}>
          <time dateTime={due}>{instant(due)}</time>
          {own !== null && own !== zone && (
            <small>{t('inZone', { time: inZone.format(new Date(due)), zone: own })}</small>
          )}
        </li>
      ))}
    </ol>
  )
}
