import type { ScheduleView } from '@celeriac/contracts/http'
import { stringifyDecoded, type JsonValue } from '@celeriac/core'
import { api } from '../../api/client.ts'
import { isEqual, objectIn } from '../../document/json.ts'
import { readStored } from '../../document/text-document.ts'
import { findListedDag, readTopKey, savedOf, type Saved } from './saved.ts'

/** What a publication under one name would replace. */
export interface PublishPlan {
  /** Null if nothing is published under the name. */
  readonly current: Saved | null
  readonly schedules: readonly ScheduleView[]
}

export async function loadPublishPlan(name: string, signal: AbortSignal): Promise<PublishPlan> {
  const listed = await findListedDag(name, signal)
  if (listed === null) return { current: null, schedules: [] }
  return { current: savedOf(await api.getDag(listed.id, { signal })), schedules: listed.schedules ?? [] }
}

export interface ScheduleChange {
  readonly name: string
  /** `follows`: it runs the new version from now on. `pinned`: it stays on the version that it names. */
  readonly kind: 'added' | 'changed' | 'removed' | 'follows' | 'pinned'
  readonly before?: string
  readonly after?: string
  readonly version?: number
  readonly isPaused: boolean
  /** Present if the publication leaves the next due time as it is. */
  readonly nextDueAt?: string
}

/** `schedule` is the key of the new document. */
export function listScheduleChanges(
  name: string,
  schedule: JsonValue | undefined,
  { current, schedules }: PublishPlan,
): readonly ScheduleChange[] {
  const stored = current?.data && readStored({ source: current.text, document: current.data })
  const changes = schedules.map((each): ScheduleChange => {
    const { origin, enabled, target, when, next_due_at: next } = each
    const known = { name: each.name, isPaused: !enabled }
    const old = origin === 'document' ? readTopKey(stored, 'schedule') : (when as JsonValue)
    const before = scheduleText(old)
    if (origin === 'document' && schedule === undefined) return { ...known, kind: 'removed', before }
    if (origin === 'document' && !isEqual(old, schedule))
      return { ...known, kind: 'changed', before, after: scheduleText(schedule) }
    const { version } = target
    if (typeof version === 'number') return { ...known, kind: 'pinned', after: before, version }
    return { ...known, kind: 'follows', after: before, ...(enabled && next !== null && { nextDueAt: next }) }
  })
  return schedule === undefined || schedules.some(({ origin }) => origin === 'document')
    ? changes
    : [{ name, kind: 'added', after: scheduleText(schedule), isPaused: false }, ...changes]
}

function scheduleText(schedule: JsonValue | undefined): string {
  if (typeof schedule === 'string') return schedule
  return Object.entries(objectIn(schedule))
    .map(([key, value]) => {
      const text = typeof value === 'string' ? value : stringifyDecoded(value)
      return key === 'cron' ? text : `${key}: ${text}`
    })
    .join(', ')
}
