import type { BodyOf } from '@celeriac/client'
import type { SchedulePreviewView, ScheduleView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useTranslation } from 'react-i18next'
import { api, requests, type ApiError } from '../../api/client.ts'
import { usePreferences } from '../../app/preferences.ts'
import { errorText } from '../../text/server-text.ts'
import { useFormats } from '../../ui/format.tsx'
import { zoneOf } from './schedule-times.ts'
import styles from './schedules.module.css'

/** The next five due times, in the zone of the schedule and in that of the page: where they differ, both matter. */
export function DueTimes({ when }: { readonly when: ScheduleView['when'] }) {
  const { t } = useTranslation('schedules')
  const { instant, zone } = useFormats()
  const { language } = usePreferences()
  const request = requests.previewSchedule({ when } as BodyOf<'previewSchedule'>)
  const { data, error } = useQuery<SchedulePreviewView, ApiError>({
    queryKey: [request.path, when],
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
  if (data.due_at.length === 0) return <p>{t('never')}</p>
  const inZone = new Intl.DateTimeFormat(language, {
    dateStyle: 'full',
    timeStyle: 'short',
    ...(own === null ? {} : { timeZone: own }),
  })
  return (
    <ol className={styles['times']} aria-label={t('next')}>
      {data.due_at.map((due) => (
        <li key={due}>
          {own === null ? instant(due) : inZone.format(new Date(due))}
          {own !== null && own !== zone && <small>{instant(due)}</small>}
        </li>
      ))}
    </ol>
  )
}
