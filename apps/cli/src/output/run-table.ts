import type { OperatorTaskView, RunSummaryView, RunView } from '@celeriac/contracts'
import { exactEntries, stringifyExact, type JsonObject } from '@celeriac/core'
import type { Io } from '../io.ts'
import { algorithmColumn, usePlainNames } from './algorithm-name.ts'
import { attemptText, elapsedText, localTime } from './duration.ts'
import { oneLine } from './legible.ts'
import { signColumn, stateColumn, stateSign, stateStyle } from './state-style.ts'
import { renderTable } from './table.ts'
import { waitNote } from './wait-lines.ts'
import { teamColumn } from './team-column.ts'
import { describeVersion } from './dag-versions.ts'

export const tagColumn = {
  title: 'tags',
  value: ({ tags = [] }: Pick<RunSummaryView, 'tags'>): string => tags.join(', '),
  shrinksTo: 4,
}

/** The mark comes first, because a narrow terminal cuts off the end. */
export const dagColumn = {
  title: 'dag',
  value: (run: Pick<RunSummaryView, 'dag_name' | 'dag_version' | 'is_draft' | 'is_dry_run'>): string =>
    `${run.is_dry_run ? '(dry run) ' : run.is_draft ? '(draft) ' : ''}${run.dag_name} ${describeVersion(run.dag_version)}`,
  shrinksTo: 8,
}

export const runListTable = (runs: readonly RunSummaryView[], now: number, io: Io): string =>
  renderTable<RunSummaryView>(
    [
      { title: 'run', value: (run) => run.id },
      dagColumn,
      stateColumn(io),
      { title: 'created', value: (run) => localTime(run.created_at), shrinksTo: 10 },
      {
        title: 'took',
        align: 'right',
        value: (run) => elapsedText(run.started_at, run.finished_at, now),
      },
      ...(runs.some(({ tags }) => tags !== undefined) ? [tagColumn] : []),
      ...teamColumn(runs),
    ],
    runs,
    io,
  )

/** One line about the run as a whole. */
export function runHeadline(
  run: RunSummaryView & Partial<Pick<RunView, 'submitted_by'>>,
  now: number,
  io: Pick<Io, 'paint'>,
  isBrief = false,
): string {
  const state = io.paint(
    stateStyle(run.state),
    `${stateSign(run.state)} ${run.state}${run.timed_out ? ' (timed out)' : ''}`,
  )
  const took = elapsedText(run.started_at, run.finished_at, now)
  const by = run.submitted_by ?? ''
  return `${run.id}  ${run.dag_name}${isBrief ? '' : ` ${describeVersion(run.dag_version)}`}  ${state}${took === '' ? '' : `  ${took}`}${by === '' ? '' : `  by ${by}`}`
}

/** The interval that the run stands for, its values, the models that it loads and its trace, as far as it has any. */
export function contextLines({ context, models = [], trace_id: traceId, parent }: RunView): string[] {
  const started = parent ? [oneLine(`started by ${parent.operator_id} of run ${parent.run_id}`)] : []
  const loaded = models.map(({ reference, name, version }) => `model ${reference} is ${name} v${version}`)
  const traced = traceId === undefined ? [] : [`trace ${traceId}`]
  if (context === undefined) return [...started, ...loaded, ...traced]
  const { interval_start: start, interval_end: end, parameters, form } = context
  const values = exactEntries({ value: parameters as JsonObject, form }).map(
    ([name, value]) => `${name}=${stringifyExact(value)}`,
  )
  return [
    ...started,
    ...(start === end ? [] : [`for ${start} to ${end}`]),
    ...(values.length === 0 ? [] : [`with ${values.join(' ')}`]),
    ...loaded,
    ...traced,
  ]
}

export const operatorTable = (run: RunView, now: number, io: Io): string =>
  renderTable<OperatorTaskView>(
    [
      signColumn(io),
      { title: 'operator', value: (operator) => operator.id, shrinksTo: 16 },
      algorithmColumn((operator) => operator.task ?? (operator.algo_name || (operator.kind ?? ''))),
      ...(run.operators.some(({ stage }) => stage !== undefined)
        ? [{ title: 'stage', value: ({ stage }: OperatorTaskView) => stage ?? '', shrinksTo: 8 }]
        : []),
      stateColumn(io),
      { title: 'try', align: 'right', value: (operator) => String(operator.attempt) },
      {
        title: 'took',
        align: 'right',
        value: (operator) => attemptText(operator, now),
      },
      { title: '', value: (operator) => noteOf(operator).replaceAll(/\s+/gu, ' '), shrinksTo: 8 },
    ],
    run.operators,
    io,
  )

/** Longest text of a returned value: the table cuts what does not fit, but a line is not built for nothing. */
const longestReturned = 200

/** What there is to say about an operator beyond its state: its error, its progress, what it returned, why it was skipped. */
export function noteOf(operator: OperatorTaskView): string {
  if (operator.error !== null && operator.state !== 'succeeded')
    return oneLine(`${operator.error.code}: ${usePlainNames(operator.error.message)}`)
  if (operator.skipped !== null) return operator.skipped
  if (operator.waits_for_lock !== undefined) return `for the lock ${operator.waits_for_lock}`
  const waits = waitNote(operator)
  if (waits !== '') return waits
  if (operator.child_run_id !== undefined) return `run ${operator.child_run_id}`
  if (operator.reuse?.kind === 'hit') return 'from the cache'
  if (operator.reuse?.kind === 'taken') return `reused from ${operator.reuse.run}`
  const { progress, returned } = operator
  if (operator.state === 'succeeded' && returned !== null && returned.value !== null) return textOf(returned)
  if (progress === null || operator.state !== 'running') return ''
  return `${progress.current}/${progress.total} ${progress.message}`.trimEnd()
}

/** A returned value as JSON; one that was cut off is JSON text already. */
function textOf({ value, is_cut_off }: NonNullable<OperatorTaskView['returned']>): string {
  const text = is_cut_off && typeof value === 'string' ? value : (JSON.stringify(value) ?? '')
  return is_cut_off || text.length > longestReturned ? `${text.slice(0, longestReturned)}…` : text
}

export const warningLine = (
  operator: string,
  { code, message }: { readonly code: string; readonly message: string },
  io: Pick<Io, 'paint'>,
): string => `${io.paint('yellow', 'warning')} ${oneLine(`${operator}: ${code}: ${usePlainNames(message)}`)}`

/** The warnings of a run, and its errors in full: code, message, and the operator's own traceback. */
export function failureLines(run: RunView, io: Pick<Io, 'paint'>): string[] {
  const timedOut = run.timed_out ? [`${io.paint('red', '✗')} the run exceeded its timeout`] : []
  return timedOut.concat(
    run.operators.flatMap((operator) => {
      if (operator.state !== 'failed' || operator.error === null)
        return (operator.warnings ?? []).map((warning) => warningLine(operator.id, warning, io))
      const { code, message } = operator.error
      // The message of a refusal says it all. Only a traceback of the user's code is worth showing, and it has no runner.
      const isRefusal =
        /^TASK_INVALID_(INPUT|PARAMS)$/.test(code) && operator.error.traceback?.includes('celeriac/runner/')
      const traceback = isRefusal ? null : operator.error.traceback
      return [
        `${io.paint('red', '✗')} ${operator.id}${operator.allow_failure ? ' (failure allowed)' : ''}: ${code}: ${code === 'TASK_REJECTED' ? oneLine(message) : usePlainNames(message)}`,
        ...(traceback ?? '')
          .split('\n')
          .filter((line) => line !== '')
          .slice(-12)
          .map((line) => io.paint('dim', `    ${line}`)),
      ]
    }),
  )
}
