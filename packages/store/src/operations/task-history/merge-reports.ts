/**
 * A call's row keeps the set of its reports, and everything else is derived from that set. Adding to a set is idempotent
 * and commutative, so reports may repeat and arrive in any order.
 */
import { callStates, hideUnmaskedErrors, type CallReport } from '@celeriac/core'

export type StoredReport = { -readonly [Key in keyof CallReport as Exclude<Key, 'taskId'>]: CallReport[Key] }

/** These describe the call, not an attempt. Only the report with the highest precedence keeps each of them. */
const callFields = [
  'name',
  'queue',
  'rootId',
  'parentId',
  'groupId',
  'args',
  'kwargs',
  'tags',
  'message',
  'retryOf',
  'scheduledAt',
] as const

/** A task that retries for ever must not grow its row for ever. */
const keptFirst = 4
const keptLast = 96
const keptTracebacks = 10
const keptLogs = 3

export const keyOfReport = ({ source, nesting = 0, attempt, state, at, worker }: StoredReport): string =>
  `${source} ${nesting} ${attempt} ${state} ${at} ${worker}`

export const isObserved = ({ inferredFrom }: StoredReport): boolean => inferredFrom === undefined

export const endsAttempt = ({ state }: Pick<StoredReport, 'state'>): boolean =>
  state !== 'waiting' && state !== 'running'

export const compareByTime = (a: StoredReport, b: StoredReport): number =>
  a.at - b.at ||
  callStates.indexOf(a.state) - callStates.indexOf(b.state) ||
  (keyOfReport(a) < keyOfReport(b) ? -1 : 1)

export const compareBySource = (a: StoredReport, b: StoredReport): number =>
  Number(a.source === 'record') - Number(b.source === 'record')

const compareByPrecedence = (a: StoredReport, b: StoredReport): number =>
  compareBySource(a, b) ||
  (a.nesting ?? 0) - (b.nesting ?? 0) ||
  (a.attempt ?? -1) - (b.attempt ?? -1) ||
  compareByTime(a, b)

/** A caller that does not declare a task records no arguments, and leaves them to the worker's record or event. */
export const decidesArguments = ({ source, worker, args, message }: StoredReport): boolean =>
  source === 'record' && (worker ?? args ?? message) !== undefined

/** A running call reports its log, and its progress as its result. Only the latest is kept, or it would displace earlier attempts. */
const isOldProgress = (report: StoredReport, all: readonly StoredReport[]): boolean =>
  report.state === 'running' &&
  (report.result ?? report.log) !== undefined &&
  all.some(
    (later) =>
      later.at > report.at &&
      (later.result ?? later.log) !== undefined &&
      keyOfReport({ ...later, at: report.at }) === keyOfReport(report),
  )

const compareBySteps = (a: StoredReport, b: StoredReport): number =>
  (a.steps?.at ?? 0) - (b.steps?.at ?? 0) ||
  (a.attempt ?? 0) - (b.attempt ?? 0) ||
  Number(endsAttempt(a)) - Number(endsAttempt(b)) ||
  compareByTime(a, b)

/** A durable call reports at every wait. Of the reports with older steps, only the ends of attempts are kept. */
function dropOldSteps(reports: readonly StoredReport[]): readonly StoredReport[] {
  const latest = reports
    .filter(({ steps }) => steps !== undefined)
    .sort(compareBySteps)
    .at(-1)
  if (latest === undefined) return reports
  return reports.flatMap((report) => {
    if (report === latest || report.steps === undefined) return report
    return endsAttempt(report) ? { ...report, steps: undefined } : []
  })
}

/** Each report holds the whole kept log of its attempt, so only the latest one of the latest attempts needs it. */
function dropOldLogs(reports: readonly StoredReport[]): void {
  const attempts = new Set<string>()
  const withLogs = reports.filter(({ log }) => log !== undefined)
  for (const report of withLogs.sort(compareByPrecedence).reverse()) {
    const attempt = `${report.nesting ?? 0} ${report.attempt}`
    if (attempts.has(attempt) || attempts.size >= keptLogs) report.log = undefined
    else attempts.add(attempt)
  }
}

/** Returns copies of distinct reports, oldest first, without what is redundant or beyond the bounds. */
export function mergeReports(given: readonly StoredReport[]): StoredReport[] {
  const reports = hideUnmaskedErrors(dropOldSteps(given))
    .filter((report, _, all) => !isOldProgress(report, all))
    .map((report) => ({ ...report }))
    .sort(compareByTime)
  if (reports.length === 1) return reports
  const hasRecord = reports.some(decidesArguments)
  const seen = new Set<string>()
  for (const report of reports.toSorted(compareByPrecedence).reverse()) {
    // An event must not reveal the arguments that a record hides.
    if (hasRecord && report.source === 'event') report.args = report.kwargs = undefined
    for (const field of callFields) {
      if (seen.has(field)) report[field] = undefined
      else if (report[field] !== undefined) seen.add(field)
    }
  }
  for (const report of reports.filter(({ error }) => error !== undefined).slice(0, -keptTracebacks))
    report.error &&= { ...report.error, traceback: null }
  dropOldLogs(reports)
  return reports.filter(
    (report, index) =>
      index < keptFirst ||
      index >= reports.length - keptLast ||
      report.steps !== undefined ||
      callFields.some((field) => report[field] !== undefined),
  )
}
