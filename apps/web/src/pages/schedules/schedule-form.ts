import type { PutScheduleBody, ScheduleView } from '@celeriac/contracts/http'
import type { JsonValue } from '@celeriac/core'
import { valuesToSend, type Declaration, type RunValues } from '../../run/start/run-values.ts'
import { sourcesOf, textOf } from './schedule-times.ts'

/** What the form holds: texts, as people type them. */
export interface ScheduleForm {
  readonly name: string
  readonly kind: 'cron' | 'every' | 'after'
  readonly cron: string
  readonly timezone: string
  readonly every: string
  readonly sources: readonly JsonValue[]
  readonly followsPrevious: boolean
  readonly dag: string
  /** The form has no field for it, and keeps it for as long as the DAG stays. */
  readonly version: number | null
  readonly values: RunValues
  readonly overlap: ScheduleView['overlap']
  readonly catchUp: ScheduleView['catch_up']
}

export const newForm = (timezone: string): ScheduleForm => ({
  name: '',
  kind: 'cron',
  cron: '0 2 * * *',
  timezone,
  every: '1h',
  sources: [{ dag: '' }],
  followsPrevious: false,
  dag: '',
  version: null,
  values: {},
  overlap: 'allow',
  catchUp: 'last',
})

export function formOf(schedule: ScheduleView, timezone: string): ScheduleForm {
  const { name, when, target, overlap, catch_up: catchUp } = schedule
  const sources = sourcesOf(when)
  return {
    ...newForm(timezone),
    name,
    overlap,
    catchUp,
    dag: textOf(target['dag']),
    version: typeof target['version'] === 'number' ? target['version'] : null,
    values: (target['parameters'] ?? {}) as RunValues,
    followsPrevious: when['after'] === 'previous',
    ...(sources !== null
      ? { kind: 'after', sources }
      : 'every' in when
        ? { kind: 'every', every: textOf(when['every']) }
        : { cron: textOf(when['cron']), timezone: textOf(when['timezone'], 'UTC') }),
  }
}

export function whenOf(form: ScheduleForm): ScheduleView['when'] {
  const { kind, cron, timezone, every, sources, followsPrevious } = form
  if (kind === 'after') return { after: sources }
  return {
    ...(kind === 'cron' ? { cron, timezone } : { every }),
    ...(followsPrevious && { after: 'previous' }),
  }
}

/** Without the declarations, as for a DAG that is not registered yet, the values stay as they are. */
export function bodyOf(
  form: ScheduleForm,
  declared: readonly Declaration[] | undefined,
): Pick<PutScheduleBody, 'when' | 'target' | 'overlap' | 'catch_up'> {
  const { dag, version, values } = form
  const parameters = declared === undefined ? values : valuesToSend(declared, values)
  return {
    when: whenOf(form) as PutScheduleBody['when'],
    target: {
      dag,
      version,
      ...(Object.keys(parameters).length > 0 && { parameters }),
    } as PutScheduleBody['target'],
    overlap: form.overlap,
    catch_up: form.kind === 'after' ? 'last' : form.catchUp,
  }
}
