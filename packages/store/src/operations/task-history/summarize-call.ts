import {
  presumedEndReasons,
  type CallAttempt,
  type CallLog,
  type CallState,
  type CallSteps,
  type Instant,
  type RecordedCall,
} from '@celeriac/core'
import { latestInstant } from './call-conditions.ts'
import {
  compareBySource,
  compareByTime,
  decidesArguments,
  endsAttempt,
  isObserved,
  type StoredReport,
} from './merge-reports.ts'

export interface CallSummary {
  readonly call: Omit<RecordedCall, 'taskId' | 'changedAt' | 'retriedAs' | 'revokedAt'>
  readonly attempts: readonly CallAttempt[]
  readonly steps: CallSteps | null
  readonly logs: readonly (CallLog | null)[]
  /** Null unless the call waits for a first attempt, whose success may go unrecorded. */
  readonly dueAt: Instant | null
  /** Null unless the call waits at the broker. */
  readonly expiresAt: Instant | null
  readonly hasEnded: boolean
  readonly waitMs: number | null
}

/** Attempts are ordered by nesting, then by retries. One number holds both. */
const perNesting = 2 ** 31

/** Derives a call from its reports, which are ordered by time. There must be at least one. */
export function summarizeCall(reports: readonly StoredReport[], isRevoked: boolean): CallSummary {
  const groups = groupByAttempt(reports)
  const steps = pick(reports, 'steps')
  const attempts = groups.map(([place, group]): CallAttempt => {
    // The handler of a durable call runs again after each wait.
    const executions = steps === null ? countExecutions(group) : 1
    return { ...summarizeAttempt(place % perNesting, group), ...(executions > 1 && { executions }) }
  })
  const latest = attempts.at(-1) as CallAttempt
  const [latestPlace, latestReports] = groups.at(-1) as [number, StoredReport[]]
  const decisive = latestReports.at(-1) as StoredReport
  const isPresumed = presumedEndReasons.includes(latest.reason ?? '')
  const state = isPresumed && isRevoked ? 'revoked' : stateOfCall(latest, isRevoked)
  const retryOf = pick(reports, 'retryOf')
  const error = state === 'succeeded' ? null : pick(attempts, 'error')
  const dueAt = latest.sentAt === null ? latest.eta : Math.max(latest.sentAt, latest.eta ?? 0)
  const isFromEvents = !reports.some(decidesArguments) && reports.some(({ source }) => source === 'event')
  // A call that looked purged may have succeeded unrecorded just before.
  const waiting =
    decisive.inferredFrom === 'waiting' && decisive.reason !== 'lost' && !isRevoked
      ? latestReports.at(-2)
      : state === 'waiting'
        ? decisive
        : undefined
  const isAtBroker = latest.state === 'waiting' && latest.worker === null && !isRevoked
  const waits = latest.state === 'waiting' ? (pick(latestReports, 'steps')?.items ?? []) : []
  const open = waits.filter((step) => step.state === 'waiting')
  // A worker of 0.5.0 hides the arguments of a sensitive call, but does not override its caller's tags.
  const tags = pick(reports, 'args') === '(...)' ? null : pick(reports, 'tags')
  const executions = Math.max(...attempts.map((attempt) => attempt.executions ?? 1))
  return {
    call: {
      ...latest,
      ...(executions > 1 && { executions }),
      state,
      worker: pick(attempts, 'worker'),
      sentAt: attempts[0]?.sentAt ?? null,
      name: pick(reports, 'name'),
      queue: pick(reports, 'queue'),
      source: isFromEvents ? 'event' : 'record',
      rootId: pick(reports, 'rootId'),
      parentId: pick(reports, 'parentId'),
      groupId: pick(reports, 'groupId'),
      args: pick(reports, 'args'),
      kwargs: pick(reports, 'kwargs'),
      result: decisive.result ?? null,
      error: error && { type: error.type, message: error.message },
      retryOf,
      ...(tags !== null && tags.length > 0 && { tags }),
      ...(open.length > 0 && {
        waitsUntil: Math.max(...open.map((step) => step.dueAt ?? latestInstant)),
        waitsFor: [...new Set(open.map(({ kind }) => kind))],
      }),
    },
    attempts,
    steps,
    logs: groups.map(([, group]) => pick(group, 'log')),
    dueAt:
      waiting !== undefined && latestPlace === 0 && retryOf === null && steps === null
        ? Math.max(dueAt ?? 0, waiting.at)
        : null,
    expiresAt: isAtBroker ? pick(latestReports, 'expiresAt') : null,
    hasEnded:
      endsAttempt(latest) && latest.state !== 'retrying' && latest.state !== 'replaced' && !isPresumed,
    waitMs: dueAt === null || latest.startedAt === null ? null : Math.max(0, latest.startedAt - dueAt),
  }
}

function stateOfCall(
  { state, attempt }: Pick<CallAttempt, 'state' | 'attempt'>,
  isRevoked: boolean,
): CallState {
  if (state !== 'waiting' && state !== 'retrying') return state
  if (isRevoked) return 'revoked'
  return attempt > 0 ? 'retrying' : state
}

/** Returns the field of the last item that has it. */
const pick = <Item, Key extends keyof Item>(
  items: readonly Item[],
  key: Key,
): NonNullable<Item[Key]> | null =>
  items.findLast((item) => item[key] !== undefined && item[key] !== null)?.[key] ?? null

/** The last report decides the state. An end beats all else, and a worker beats a caller, whatever their clocks say. */
const compareWithinAttempt = (a: StoredReport, b: StoredReport): number =>
  Number(endsAttempt(a)) - Number(endsAttempt(b)) ||
  (endsAttempt(a)
    ? compareBySource(a, b)
    : Number(a.worker !== undefined) - Number(b.worker !== undefined)) ||
  compareByTime(a, b)

function summarizeAttempt(attempt: number, reports: readonly StoredReport[]): CallAttempt {
  const last = reports.at(-1) as StoredReport
  const startedAt = last.state === 'waiting' ? null : pick(reports, 'startedAt')
  const finishedAt = endsAttempt(last) ? last.at : null
  const elapsedMs = startedAt === null || finishedAt === null ? null : Math.max(0, finishedAt - startedAt)
  return {
    attempt,
    state: last.state,
    worker: pick(reports, 'worker'),
    sentAt: pick(reports, 'sentAt'),
    eta: pick(reports, 'eta'),
    startedAt,
    finishedAt,
    runtimeMs: last.runtimeMs ?? (isObserved(last) ? elapsedMs : null),
    error: last.state === 'succeeded' ? null : pick(reports, 'error'),
    reason: last.reason ?? null,
  }
}

/** Counts how often the handler of one attempt started, erring on the low side. Repeated reports were dropped before. */
function countExecutions(reports: readonly StoredReport[]): number {
  // A delivery that only finds the stored result reports it without a run time.
  const started = reports.filter(({ startedAt, runtimeMs }) => startedAt !== undefined && runtimeMs !== 0)
  const records = started.filter(({ source }) => source === 'record')
  const starts = new Set(records.map(({ worker, startedAt }) => `${worker} ${startedAt}`))
  // Events do not tell a replacement or a retry from a repetition, so each start also needs a final end.
  const ends = reports.filter(
    ({ source, state }) => source === 'event' && ['succeeded', 'failed'].includes(state),
  )
  const inEvents = Math.min(started.length - records.length, ends.filter(isObserved).length)
  return Math.max(starts.size, records.filter(endsAttempt).length, inEvents)
}

function groupByAttempt(reports: readonly StoredReport[]): [number, StoredReport[]][] {
  const groups = new Map<number, StoredReport[]>()
  for (const report of reports.filter(isObserved)) {
    const { attempt, nesting = 0 } = report
    const place = attempt === undefined ? inferAttempt(report, groups) : nesting * perNesting + attempt
    groups.set(place, [...(groups.get(place) ?? []), report])
  }
  for (const group of groups.values()) group.sort(compareWithinAttempt)
  const place = Math.max(...groups.keys())
  const latest = groups.get(place) ?? []
  const { state } = latest.at(-1) as StoredReport
  // A scheduler of 0.3 keeps an inferred end when the call moves on.
  const observed = stateOfCall({ state, attempt: place % perNesting }, false)
  latest.push(...reports.filter(({ inferredFrom }) => inferredFrom === observed))
  return [...groups].sort(([a], [b]) => a - b)
}

/** An event without a number belongs to the attempt that its worker received last. Only that worker's clock is compared. */
function inferAttempt(event: StoredReport, earlier: ReadonlyMap<number, readonly StoredReport[]>): number {
  const isOnWorker = (attempt: number): boolean =>
    earlier.get(attempt)?.some(({ worker }) => worker === event.worker) === true
  const received = [...earlier.keys()].filter(isOnWorker)
  if (received.length === 0) return Math.max(0, ...earlier.keys())
  const attempt = Math.max(...received)
  // Celery publishes the next attempt before it reports the retry, so a worker often receives it first.
  const isAboutPrevious =
    event.state === 'retrying' &&
    isOnWorker(attempt - 1) &&
    !earlier.get(attempt - 1)?.some(({ source, state }) => source === 'event' && state === 'retrying')
  return isAboutPrevious ? attempt - 1 : attempt
}
