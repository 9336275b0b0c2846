import type { PutScheduleBody, ScheduleView } from '@celeriac/contracts/http'
import { textOf } from './schedule-times.ts'

/** What the form holds: texts, as people type them. */
export interface ScheduleForm {
  readonly name: string
  readonly kind: 'cron' | 'every'
  readonly cron: string
  readonly timezone: string
  readonly every: string
  readonly dag: string
  readonly overlap: ScheduleView['overlap']
  readonly catchUp: ScheduleView['catch_up']
}

export const newForm = (timezone: string): ScheduleForm => ({
  name: '',
  kind: 'cron',
  cron: '0 2 * * *',
  timezone,
  every: '1h',
  dag: '',
  overlap: 'allow',
  catchUp: 'last',
})

export function formOf(schedule: ScheduleView, timezone: string): ScheduleForm {
  const { name, when, target, overlap, catch_up: catchUp } = schedule
  return {
    ...newForm(timezone),
    name,
    overlap,
    catchUp,
    dag: textOf(target['dag']),
    ...('every' in when
      ? { kind: 'every', every: textOf(when['every']) }
      : { cron: textOf(when['cron']), timezone: textOf(when['timezone'], 'UTC') }),
  }
}

export const whenOf = ({ kind, cron, timezone, every }: ScheduleForm): ScheduleView['when'] =>
  kind === 'cron' ? { cron, timezone } : { every }

/** The form does not show the version and the values of a target. They stay for as long as the DAG does. */
export const bodyOf = (
  form: ScheduleForm,
  known: ScheduleView['target'] = {},
): Pick<PutScheduleBody, 'when' | 'target' | 'overlap' | 'catch_up'> => ({
  when: whenOf(form) as PutScheduleBody['when'],
  target: (known['dag'] === form.dag ? known : { dag: form.dag }) as PutScheduleBody['target'],
  overlap: form.overlap,
  catch_up: form.catchUp,
})
