/** `-B`: the workers agree on each due time as for task schedules, and Python sends the call, so that its routes apply. */
import { celeryCronTimes, intervalTimes, isKnownTimeZone } from '@celeriac/dag/schedule'
import { markMs, type AppLimits, type ScheduleEntry } from '@celeriac/queue/worker'
import { isoOf } from '@celeriac/runtime'
import { storeAdvice } from './celery-limits.ts'
import type { CeleryParent } from './celery-parent.ts'
import type { Manifest } from './manifest.ts'

export function* checkBeat({ schedules, timezone }: Manifest, limits: AppLimits): Generator<string> {
  if (schedules.length > 0 && !limits.hasStore) yield `-B needs ${storeAdvice}`
  if (schedules.some(({ when }) => typeof when === 'string') && !isKnownTimeZone(timezone))
    yield `the time zone ${timezone} is unknown; set timezone to a name such as Europe/Berlin`
}

export const listBeatEntries = ({ schedules, timezone }: Manifest, parent: CeleryParent): ScheduleEntry[] =>
  schedules.map(({ name, task, when }) => ({
    name,
    task,
    // `add_periodic_task` names an entry after its signature, whose arguments may be secret.
    text: `${typeof when === 'string' ? `${when} ${timezone}` : `every ${when}s`} (${name.split('(')[0]})`,
    times:
      typeof when === 'string' ? celeryCronTimes(when, timezone) : intervalTimes(Math.round(when * 1_000), 0),
    publish: (id, dueAt) =>
      parent.ask({ type: 'fire', name, id, due: isoOf(dueAt), until: (Date.now() + markMs) / 1_000 }),
  }))
