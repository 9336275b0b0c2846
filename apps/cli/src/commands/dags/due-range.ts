/** The range of due times by which `dags grid`, `dags rerun` and `dags cancel` choose runs. */
import type { Client } from '@celeriac/client'
import { findDay, sourcesOf, startsOnEvents, zoneClock, type JsonObject } from '@celeriac/core'
import { InvalidArgumentError, Option } from 'commander'
import { usageFault } from '../../cli-fault.ts'
import type { CliCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { zoneOf } from '../../output/schedule-tables.ts'

export interface DueRangeFlags {
  readonly from?: string
  readonly to?: string
  readonly until?: string
}

const isDate = (text: string | undefined): text is string => text !== undefined && !text.includes('T')
const isoOf = (at: number): string => new Date(at).toISOString()

function checkBound(text: string): string {
  const isIso = /^\d{4}-\d\d-\d\d(T.+(Z|[+-]\d\d:\d\d))?$/.test(text) && !Number.isNaN(Date.parse(text))
  // JavaScript reads February 30 as a day in March.
  if (isIso && new Date(text.slice(0, 10)).toISOString().startsWith(text.slice(0, 10))) return text
  throw new InvalidArgumentError('expected a date such as 2026-01-31 or a time such as 2026-01-31T02:00:00Z')
}

export const withDueRange = (command: CliCommand): CliCommand =>
  command
    .option(
      '--from <time>',
      'only runs due at or after this time or day; without --to, the day is in UTC',
      checkBound,
    )
    .addOption(
      new Option(
        '--to <time>',
        "last due time or day, inclusive; both days are then in the schedule's time zone",
      )
        .argParser(checkBound)
        .conflicts('until'),
    )
    .option('--until <time>', 'only runs due before this time, or before this day in UTC', checkBound)

/** With `--to`, the range is read as `celeriac backfill` reads it. Without, days are in UTC, as they have always been. */
export async function readDueRange(
  client: Client,
  dag: string,
  { from, to, until }: DueRangeFlags,
  io: Io,
): Promise<{ readonly from: string | undefined; readonly until: string | undefined }> {
  const zones = [from, to, until].some(isDate) ? await listZones(client, dag) : []
  const instant = (text: string | undefined) => (text === undefined ? undefined : isoOf(Date.parse(text)))
  if (to === undefined) {
    const other = zones.find((zone) => zone !== 'UTC')
    if (other !== undefined)
      io.err(
        `warning: days are read in UTC, but the schedule is in ${other}; give the last day with --to to use its days`,
      )
    return { from: instant(from), until: instant(until) }
  }
  const [zone = 'UTC', ...others] = zones
  if (others.length > 0)
    throw usageFault(
      `the schedules of the DAG are in ${zones.join(' and ')}; give times such as 2026-01-31T02:00:00Z`,
    )
  const clockAt = zoneClock(zone)
  const dateOf = (at: number): string => isoOf(at + clockAt(at).offsetMs).slice(0, 10)
  return {
    from: isDate(from) ? isoOf(findDay(from, dateOf).startAt) : instant(from),
    until: isoOf(isDate(to) ? findDay(to, dateOf).endAt : Date.parse(to) + 1),
  }
}

/** The document's own schedule takes precedence, and one on events has the zone of its first DAG source, as in a backfill. */
async function listZones(client: Client, dag: string): Promise<string[]> {
  const { schedules } = await client.getDagGrid(dag, { limit: 1 })
  const own = schedules.filter(({ origin }) => origin === 'document')
  const zones = (own.length > 0 ? own : schedules).map(async (schedule) => {
    const follower = { spec: schedule.when as JsonObject }
    const source = startsOnEvents(follower) ? sourcesOf(follower).find((each) => 'dag' in each) : undefined
    return source === undefined ? [zoneOf(schedule)] : listZones(client, source.dag).catch(() => ['UTC'])
  })
  return [...new Set((await Promise.all(zones)).flat())]
}
