import type {
  TaskCallChangesView,
  TaskCallSummaryView,
  TaskCallView,
  TaskStatsView,
} from '@celeriac/contracts/http'
import { callStates, type CallState } from '@celeriac/core'
import type { Io, Style } from '../io.ts'
import { durationText, localTime } from './duration.ts'
import { legible, oneLine } from './legible.ts'
import { renderRecordedSteps } from './step-table.ts'
import { renderTable, type Column } from './table.ts'

const stateStyles: Readonly<Record<CallState, Style>> = {
  waiting: 'dim',
  running: 'blue',
  retrying: 'yellow',
  replaced: 'blue',
  ignored: 'dim',
  succeeded: 'green',
  failed: 'red',
  rejected: 'red',
  revoked: 'yellow',
}

const stateColumn = (io: Io): Column<Pick<TaskCallSummaryView, 'state' | 'executions'>> => ({
  title: 'state',
  value: ({ state, executions }) => (executions === undefined ? state : `${state}, ran ${executions} times`),
  paint: (text, { state }) => io.paint(stateStyles[state] ?? 'dim', text),
})
const idColumn: Column<{ readonly id: string }> = { title: 'id', value: ({ id }) => id }
const nameColumn: Column<{ readonly name: string | null }> = {
  title: 'task',
  value: ({ name }) => name ?? '?',
}

const tagsColumn: Column<TaskCallSummaryView> = {
  title: 'tags',
  value: ({ tags }) => tags?.join(', ') ?? '',
  shrinksTo: 20,
  isOptional: true,
}

const msText = (ms: number | null = null): string =>
  ms === null ? '' : ms < 1_000 ? `${Number(ms.toPrecision(ms < 10 ? 2 : 3))} ms` : durationText(ms)
const errorText = (error: TaskCallSummaryView['error']): string =>
  error === null ? '' : oneLine([error.type, error.message].filter(Boolean).join(': '))

export const callTable = (calls: readonly TaskCallSummaryView[], io: Io): string =>
  renderTable<TaskCallSummaryView>(
    [
      idColumn,
      nameColumn,
      stateColumn(io),
      { title: 'changed', value: (call) => localTime(call.changed_at) },
      { title: 'took', align: 'right', value: (call) => msText(call.runtime_ms), isOptional: true },
      { title: 'outcome', value: outcomeText, shrinksTo: 20, isOptional: true },
      ...(calls.some(({ tags }) => tags?.length) ? [tagsColumn] : []),
      { title: 'queue', value: ({ queue }) => queue ?? '', isOptional: true },
      { title: 'worker', value: ({ worker }) => worker ?? '', isOptional: true },
    ],
    calls,
    io,
  )

const waitWords: Readonly<Record<string, string>> = { waitFor: 'event', call: 'child', code: 'newer code' }

const outcomeText = ({
  retried_as: retriedAs,
  waits_for: kinds,
  error,
  reason,
  result,
}: TaskCallSummaryView): string =>
  kinds?.length
    ? `waits for ${kinds.map((kind) => waitWords[kind] ?? kind).join(', ')}`
    : `${retriedAs === null ? '' : '(retried) '}${errorText(error) || oneLine(reason ?? result ?? '')}`

export function* callLines(call: TaskCallView, io: Io): Generator<string> {
  const facts = {
    task: call.name,
    state: call.reason === null ? call.state : `${call.state} (${call.reason})`,
    repeated:
      call.executions && `one attempt ran ${call.executions} times: its message was delivered or sent again`,
    queue: call.queue,
    args: call.args === '[]' ? null : call.args,
    kwargs: call.kwargs,
    tags: call.tags?.join(', '),
    result: call.result,
    sent: localTime(call.sent_at),
    eta: localTime(call.eta),
    revoked: localTime(call.revoked_at),
    'retry of': call.retry_of,
    'retried as': call.retried_as,
    parent: call.parent_id,
    group: call.group_id,
    source: call.source === 'event' ? "Celery's events" : null,
  }
  for (const [label, value] of Object.entries(facts))
    if (value) yield `${io.paint('dim', label.padEnd(11))}${legible(value)}`
  const attempts = renderTable<TaskCallView['attempts'][number]>(
    [
      { title: 'try', align: 'right', value: (attempt) => String(attempt.attempt + 1) },
      stateColumn(io),
      { title: 'worker', value: ({ worker }) => worker ?? '', shrinksTo: 16 },
      { title: 'started', value: (attempt) => localTime(attempt.started_at) },
      { title: 'took', align: 'right', value: (attempt) => msText(attempt.runtime_ms) },
      { title: 'error', value: ({ error }) => errorText(error), shrinksTo: 20 },
    ],
    call.attempts,
    io,
  )
  const relatives = renderTable<TaskCallView['relatives'][number]>(
    [{ ...idColumn, title: 'same workflow' }, nameColumn, stateColumn(io)],
    call.relatives,
    io,
  )
  const traceback =
    call.error &&
    (call.attempts.findLast(({ error }) => error !== null)?.error?.traceback ?? errorText(call.error))
  for (const block of [attempts, renderRecordedSteps(call, io), relatives, traceback])
    if (block) yield `\n${block.trimEnd()}`
}

export function statsTable({ items }: TaskStatsView, io: Io): string {
  type Row = TaskStatsView['items'][number]
  const count = (state: CallState): Column<Row> => ({
    title: state,
    align: 'right',
    value: ({ counts }) => String(Math.round(counts[state])),
  })
  const time = (title: string, read: (row: Row) => number | null | undefined): Column<Row> => ({
    title,
    align: 'right',
    value: (row) => msText(read(row)),
  })
  const others = callStates.filter(
    (state) => state !== 'succeeded' && state !== 'failed' && items.some(({ counts }) => counts[state] > 0),
  )
  return renderTable<Row>(
    [
      nameColumn,
      ...(['succeeded', 'failed', ...others] as const).map(count),
      time('median', (row) => row.runtime_ms?.p50),
      time('p95', (row) => row.runtime_ms?.p95),
      time('longest', (row) => row.runtime_ms?.max),
      time('mean wait', (row) => row.mean_wait_ms),
    ],
    items,
    io,
  )
}

const listedOutcomes = 20

/** Lists the first calls, and counts the others. Each message is printed whole, once, because it names the next step. */
export function* outcomeLines(
  { items, dry_run: isDryRun, matched, covers_unrecorded: coversUnrecorded }: TaskCallChangesView,
  verb: string,
  io: Io,
): Generator<string> {
  const label = ({ outcome, reason }: (typeof items)[number]): string =>
    reason !== null ? `${outcome} (${reason})` : isDryRun ? `would ${verb}` : outcome
  const listed = items
    .toSorted((a, b) => Number(b.outcome === 'refused') - Number(a.outcome === 'refused'))
    .slice(0, listedOutcomes)
  yield renderTable<(typeof items)[number]>(
    [
      idColumn,
      { ...nameColumn, isOptional: true },
      { title: 'outcome', value: label },
      ...(listed.some((item) => item.retried_as !== null)
        ? [{ title: 'new call', value: (item: (typeof items)[number]) => item.retried_as ?? '' }]
        : []),
    ],
    listed,
    io,
  )
  if (items.length > listed.length)
    yield `... and ${items.length - listed.length} more; --json lists them all`
  const totals = new Map<string, number>()
  for (const item of items) {
    const text = `${label(item)}${item.message === null || item.reason === 'already_retried' ? '' : `: ${item.message}`}`
    totals.set(text, (totals.get(text) ?? 0) + 1)
  }
  yield ''
  for (const [text, count] of totals) yield `${count} ${legible(text)}`
  if (coversUnrecorded === true)
    yield `matching calls that the history has not recorded ${isDryRun ? 'would be' : 'are'} revoked too`
  if (isDryRun && (matched ?? 0) > items.length)
    yield `${matched} calls match; the newest ${items.length} were checked`
}
