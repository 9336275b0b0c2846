/** `-B`: the workers agree on each due time as for task schedules, and Python sends the call, so that its routes apply. */
import { celeryCronTimes, intervalTimes, isKnownTimeZone } from '@celeriac/dag/schedule'
import { markMs, type AppLimits, type ScheduleEntry } from '@celeriac/queue/worker'
import { isoOf } from '@celeriac/runtime'
import type { BeatServicePlan } from './beat-service.ts'
import type { CeleryParent } from './celery-parent.ts'
import type { Manifest } from './manifest.ts'

/** Otherwise Celery's own scheduler fires them, under the lease. */
const canFireEntries = ({ timezone }: Manifest, limits: AppLimits): boolean =>
  limits.hasStore && isKnownTimeZone(timezone)

export function listBeatEntries(
  manifest: Manifest,
  limits: AppLimits,
  parent: CeleryParent,
): ScheduleEntry[] {
  const { beat, timezone } = manifest
  if (beat === null || !canFireEntries(manifest, limits)) return []
  return beat.entries.map(({ name, task, when }) => ({
    name,
    task,
    // `add_periodic_task` names an entry after its signature, whose arguments may be secret.
    text: `${typeof when === 'string' ? `${when} ${timezone}` : `every ${when}s`} (${name.split('(')[0]})`,
    times:
      typeof when === 'string' ? celeryCronTimes(when, timezone) : intervalTimes(Math.round(when * 1_000), 0),
    publish: (id, dueAt) =>
      parent.ask({ type: 'fire', name, id, due: isoOf(dueAt), until: (Date.now() + markMs) / 1_000 }),
  }))
}

/** Gives null if the entries above are all that `-B` has to do. */
export function planBeatService(
  manifest: Manifest,
  limits: AppLimits,
  prefix: string,
): BeatServicePlan | null {
  const { beat, broker_url: brokerUrl, hostname: nodeName, default_queue: queue } = manifest
  const skipsPlainEntries = canFireEntries(manifest, limits)
  if (beat === null || (!beat.needs_process && (skipsPlainEntries || beat.entries.length === 0))) return null
  return { brokerUrl, prefix, scope: `${beat.app_name}.${queue}`, nodeName, skipsPlainEntries }
}
