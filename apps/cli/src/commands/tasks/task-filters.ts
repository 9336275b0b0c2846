import type { TaskCallFilter } from '@celeriac/contracts/http'
import { callStates, type CallState } from '@celeriac/core'
import { InvalidArgumentError } from 'commander'
import type { CliCommand } from '../../define-command.ts'

export interface FilterFlags extends Omit<
  TaskCallFilter,
  'root_id' | 'parent_id' | 'group_id' | 'error_type'
> {
  readonly errorType?: string
  readonly group?: string
  readonly root?: string
}

const unitMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** A time without a zone is local, like the times that the commands print. */
function parseTime(text: string): string {
  const [, count, unit = ''] = /^(\d{1,5})([smhd])$/.exec(text) ?? []
  if (count !== undefined) return new Date(Date.now() - Number(count) * (unitMs[unit] ?? 0)).toISOString()
  const time = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text.length === 10 ? `${text}T00:00` : text) : NaN
  if (!Number.isNaN(time)) return new Date(time).toISOString()
  throw new InvalidArgumentError('expected an age such as 15m, 2h or 7d, or a time such as 2026-11-21T08:00')
}

function collectStates(text: string, earlier: readonly CallState[] = []): CallState[] {
  const states = text.split(',').map((given) => {
    const state = callStates.find((known) => known === given.trim().toLowerCase())
    if (state === undefined) throw new InvalidArgumentError(`expected some of ${callStates.join(', ')}`)
    return state
  })
  return [...earlier, ...states]
}

/** The filters that statistics have too. */
export const withScope = (command: CliCommand): CliCommand =>
  command
    .option('--name <task>', 'only calls of this task')
    .option('--queue <queue>', 'only calls in this queue')
    .option('--worker <worker>', 'only calls that last ran on this worker')
    .option('--since <time>', 'only calls that changed since: an age such as 2h, or a time', parseTime)
    .option('--until <time>', 'only calls that last changed before this age or time', parseTime)

export const withFilters = (command: CliCommand): CliCommand =>
  withScope(command)
    .option(
      '--state <states>',
      `only these states, separated by commas: ${callStates.join(', ')}`,
      collectStates,
    )
    .option('--tag <tag>', 'only calls with exactly this tag')
    .option('--error <text>', 'only calls whose error type or message contains this text')
    .option('--error-type <class>', 'only calls whose error has exactly this class')
    .option(
      '--search <text>',
      'only calls whose task name or error contains this text, or whose id begins with it',
    )
    .option('--root <id>', 'only calls of the canvas that began with this call')
    .option('--group <id>', 'only the members of this group, and the canvases that began with them')

export const toFilter = ({
  name,
  queue,
  worker,
  since,
  until,
  state,
  tag,
  error,
  errorType,
  search,
  root,
  group,
}: FilterFlags): TaskCallFilter => ({
  name,
  queue,
  worker,
  since,
  until,
  state,
  tag,
  error,
  error_type: errorType,
  search,
  root_id: root,
  group_id: group,
})

export const hasFilter = (flags: FilterFlags): boolean =>
  Object.values(toFilter(flags)).some((value) => value !== undefined)
