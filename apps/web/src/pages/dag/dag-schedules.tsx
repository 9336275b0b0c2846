/** A DAG has no switch of its own: it is paused when all schedules that start it are disabled. */
import type { ScheduleView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { CalendarClock, CirclePause, CirclePlay } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { ActButton } from '../../ui/act-button.tsx'
import { Checkbox } from '../../ui/fields.tsx'
import { NextDue, ScheduleWhen } from '../schedules/schedule-events.tsx'
import styles from './dag.module.css'

interface SchedulesProps {
  readonly name: string
  readonly schedules: readonly ScheduleView[]
}

export const isPaused = (schedules: readonly ScheduleView[]): boolean =>
  schedules.length > 0 && schedules.every(({ enabled }) => !enabled)

export function ScheduleSummary({ name, schedules }: SchedulesProps) {
  const { t } = useTranslation(['dags', 'schedules'])
  return (
    <ul className={styles['schedules']} aria-label={t('schedules:title')}>
      {schedules.length === 0 && (
        <li>
          <CalendarClock size={16} aria-hidden />
          <span className="muted">{t('noSchedule')}</span>
          <Link to="/schedules" search={{ new: name }}>
            {t('addSchedule')}
          </Link>
        </li>
      )}
      {schedules.map((schedule) => (
        <li key={schedule.name}>
          <CalendarClock size={16} aria-hidden />
          <Link to="/schedules" search={{ schedule: schedule.name }}>
            {schedule.name === name ? t('schedule') : schedule.name}
          </Link>
          <ScheduleWhen when={schedule.when} />
          <span className="muted">{t('next')}</span>
          <NextDue schedule={schedule} />
          {schedule.failure !== undefined && (
            <span className={styles['fault']}>
              {t('schedules:lastFailed', { message: schedule.failure.message })}
            </span>
          )}
        </li>
      ))}
    </ul>
  )
}

/** With several schedules, some of each kind may exist. Then both buttons are shown. */
export function PauseButton({ name, schedules }: SchedulesProps) {
  const [enabled, disabled] = [true, false].map((is) => schedules.filter((each) => each.enabled === is))
  return (
    <>
      {schedules.length > 0 && !isPaused(schedules) && (
        <Switch action="pause" name={name} schedules={enabled ?? []} />
      )}
      {schedules.length > (enabled?.length ?? 0) && (
        <Switch action="resume" name={name} schedules={disabled ?? []} />
      )}
    </>
  )
}

function Switch({ action, name, schedules }: SchedulesProps & { readonly action: 'pause' | 'resume' }) {
  const { t } = useTranslation('dags')
  const [spared, setSpared] = useState<readonly string[]>([])
  const chosen = schedules.filter((schedule) => !spared.includes(schedule.name))
  return (
    <ActButton
      icon={action === 'pause' ? CirclePause : CirclePlay}
      label={t(`${action}.button`)}
      title={t(`${action}.title`, { name })}
      meaning={t(`${action}.meaning`)}
      isIncomplete={chosen.length === 0}
      onOpen={() => setSpared([])}
      changes="dags"
      act={async () => {
        for (const schedule of chosen)
          await api.patchSchedule(schedule.name, { enabled: action === 'resume' })
      }}
    >
      {schedules.map((schedule) =>
        schedules.length === 1 ? (
          <p key={schedule.name} className="muted">
            {t('schedule')}: {schedule.name}
          </p>
        ) : (
          <Checkbox
            key={schedule.name}
            label={schedule.name}
            isSelected={chosen.includes(schedule)}
            onChange={(isOn) =>
              setSpared(isOn ? spared.filter((each) => each !== schedule.name) : [...spared, schedule.name])
            }
          />
        ),
      )}
    </ActButton>
  )
}
