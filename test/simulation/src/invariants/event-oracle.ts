import { sourcesOf, type ScheduleEvent } from '@celeriac/core'
import type { MemoryDatabase } from '../store/memory-database.ts'
import type { StoredSchedule } from '../store/memory-schedules.ts'

/**
 * Compares a schedule's firings with all the events that it ever had, and says what is wrong. Until `isEnd`, the latest
 * events may not have fired yet.
 */
export function firingFault(
  database: MemoryDatabase,
  schedule: StoredSchedule,
  isEnd: boolean,
): string | null {
  const { record, firings } = schedule
  const expected = expectedCauses(schedule)
  const fired = firings.map(({ causes }) => idsOf(causes ?? []))
  if (fired.join(' ') !== (isEnd ? expected : expected.slice(0, fired.length)).join(' '))
    return `${record.name} fired for the events [${fired.join(' ')}] in place of [${expected.join(' ')}]`
  for (const { id, state, causes, message } of firings) {
    const head = database.findRunHead(id)
    const isExcused = state === 'skipped' ? record.overlap === 'skip' : state === 'waiting' && !isEnd
    const name = `the firing of ${record.name} for ${idsOf(causes ?? [])}`
    if (head === null && !isExcused) return `${name} is ${state} and has no run: ${message}`
    const times = causes?.find((cause) => cause.times !== undefined)?.times
    if (head !== null && times !== undefined && head.context?.due_at !== times.due_at)
      return `${name} does not have the due time of its source`
  }
  return null
}

/** A schedule fires as soon as each source has news, for the latest event of each. All runs share one due date here. */
function expectedCauses({ record, history }: StoredSchedule): string[] {
  const expected: string[] = []
  const latest = new Map<string, ScheduleEvent>()
  for (const event of history) {
    latest.set(event.source, event)
    if (latest.size < sourcesOf(record).length) continue
    expected.push(idsOf([...latest.values()]))
    latest.clear()
  }
  return expected
}

const idsOf = (events: readonly ScheduleEvent[]): string =>
  events
    .map(({ id }) => Number(id))
    .toSorted((a, b) => a - b)
    .join('+')
