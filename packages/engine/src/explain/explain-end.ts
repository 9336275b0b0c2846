import {
  changesInWords,
  errorCodes,
  isErrorCode,
  maxWorkerLosses,
  type FinalOperatorTaskState,
  type OperatorTaskState,
  type Reuse,
} from '@celeriac/core'
import {
  allowedFailure,
  explainFlowFailure,
  explainFlowSkip,
  explainFlowSuccess,
} from './explain-flow-end.ts'
import { reason, type Reason } from './explanation.ts'
import type { Subject, Told } from './facts.ts'
import { counted, isoOf, lasting, listed, ruleInWords } from './wording.ts'

const rerunHint = 'rerun it with `celeriac rerun`; it does not restart automatically'

/** How a final operator task came to its end. */
export function explainEnd(subject: Subject, state: FinalOperatorTaskState): Told {
  switch (state) {
    case 'succeeded':
      return {
        reasons: withReuse(explainFlowSuccess(subject) ?? succeeded(subject), subject.task.result?.reuse),
        next: null,
      }
    case 'failed': {
      const { reasons, next } = explainFlowFailure(subject) ?? { reasons: failed(subject), next: rerunHint }
      return { reasons: [...reasons, ...allowedFailure(subject)], next }
    }
    case 'skipped':
      return {
        reasons: withReuse(explainFlowSkip(subject) ?? skipped(subject), subject.task.result?.reuse),
        next: null,
      }
    case 'upstream_failed':
      return { reasons: [upstreamFailed(subject)], next: rerunHint }
    case 'cancelled':
      return { reasons: [cancelled(subject)], next: rerunHint }
  }
}

function succeeded({ task }: Subject): Reason {
  const { startedAt, finishedAt, attempt, worker } = task
  const took = startedAt === null || finishedAt === null ? '' : ` after ${lasting(finishedAt - startedAt)}`
  const where = worker === null ? '' : ` on ${worker}`
  return reason('succeeded', `attempt ${attempt} succeeded${took}${where}`, {
    attempt,
    worker,
    finished_at: finishedAt === null ? null : isoOf(finishedAt),
  })
}

function failed({ operator, task }: Subject): Reason[] {
  const { error, attempt, worker, retries, losses } = task
  const why = error === null ? 'with no error message' : `${error.code}, ${error.message}`
  const where = worker === null ? '' : ` on ${worker}`
  const reasons = [
    reason('failed', `attempt ${attempt} failed${where}: ${why}`, {
      attempt,
      worker,
      error_code: error?.code ?? null,
    }),
  ]
  const isLost =
    error?.code === 'TASK_WORKER_LOST' && (losses >= maxWorkerLosses || retries < operator.retry.max)
  if (isLost)
    reasons.push(
      reason(
        'worker_lost_before',
        'too many workers were lost while running it: it is not retried, because it may be crashing them',
        { losses },
      ),
    )
  else if (error !== null && isNeverRetried(error.code))
    reasons.push(
      reason('not_retryable', `a failure of this kind (${error.code}) is not retried`, {
        error_code: error.code,
      }),
    )
  else if (retries >= operator.retry.max)
    reasons.push(
      reason(
        'no_retry_left',
        operator.retry.max === 0
          ? 'the document allows no retries'
          : `all of its ${counted(operator.retry.max, 'retry', 'retries')} are used up`,
        { retry: retries, max: operator.retry.max },
      ),
    )
  else reasons.push(reason('not_retryable', 'the operator reported that retrying would not help', {}))
  return reasons
}

/** An attempt that a worker revoked is tried again; codes of versions to come are not known here. */
const isNeverRetried = (code: string): boolean =>
  isErrorCode(code) && code !== 'TASK_CANCELLED' && !errorCodes[code].retryable

function skipped(subject: Subject): Reason {
  const { task, operator } = subject
  const own = task.result?.skipped
  if (own !== undefined)
    return reason(
      'skipped_itself',
      `the operator chose to be skipped: ${own === '' ? 'no reason given' : own}`,
      {
        reason: own,
      },
    )
  if (operator.triggerRule === 'one_failed')
    return reason(
      'nothing_failed',
      `it was skipped, because ${counted(operator.upstream.length, 'upstream operator')} ended without a failure; it runs ${ruleInWords.one_failed}`,
      { upstream: operator.upstream.length },
    )
  const names = upstreamIn(subject, ['skipped'])
  return reason(
    'upstream_skipped',
    `it was skipped, because ${nameOrNone(names)} ${names.length === 1 ? 'was' : 'were'}; it runs ${ruleInWords[operator.triggerRule]}`,
    { operators: names, trigger_rule: operator.triggerRule },
  )
}

function upstreamFailed(subject: Subject): Reason {
  const { operator, facts } = subject
  const whole = facts.run.plan.operators[operator.itemOf ?? -1]
  if (whole !== undefined)
    return reason('item_dropped', `it did not run, because ${whole.id} could not begin`, {
      operator: whole.id,
    })
  const names = upstreamIn(subject, ['failed', 'upstream_failed', 'cancelled'])
  const roots = rootsOf(subject)
  const from = roots.every((root) => names.includes(root)) ? '' : `; the failure started at ${listed(roots)}`
  return reason(
    'upstream_failed',
    `it cannot run, because ${nameOrNone(names)} did not succeed${from}; it runs ${ruleInWords[operator.triggerRule]}`,
    { operators: names, roots, trigger_rule: operator.triggerRule },
  )
}

function cancelled({ task, facts }: Subject): Reason {
  const at = task.finishedAt
  const when = at === null ? '' : ` at ${isoOf(at)}`
  const what =
    task.wait !== undefined
      ? 'while it was waiting'
      : task.attempt === 0 || task.startedAt === null
        ? 'before it had started'
        : `while attempt ${task.attempt} was running`
  const [code, verb] = facts.run.head.stop?.isTimeout
    ? (['stopped_by_run_timeout', 'timed out'] as const)
    : (['cancelled_with_run', 'was cancelled'] as const)
  return reason(code, `the run ${verb}${when}, ${what}`, {
    at: at === null ? null : isoOf(at),
    run_state: facts.run.head.state,
    error_code: task.error?.code ?? null,
  })
}

/** A rerun of single operators may have changed what was upstream then. */
const nameOrNone = (names: readonly string[]): string =>
  names.length === 0 ? 'operators upstream, before a rerun,' : listed(names)

function upstreamIn({ operator, facts }: Subject, states: readonly OperatorTaskState[]): string[] {
  return idsIn(operator.upstream, facts.run, states)
}

function idsIn(
  ordinals: readonly number[],
  { plan, tasks }: Subject['facts']['run'],
  states: readonly OperatorTaskState[],
): string[] {
  return ordinals.flatMap((ordinal) => {
    const state = tasks[ordinal]?.state
    const id = plan.operators[ordinal]?.id
    return id !== undefined && state !== undefined && states.includes(state) ? [id] : []
  })
}

/** The operators that failed by themselves, or were cancelled, upstream of it: each looked at once. */
function rootsOf({ operator, facts }: Subject): string[] {
  const { plan, tasks } = facts.run
  const seen = new Set<number>()
  const pile = [...operator.upstream]
  const roots: number[] = []
  for (let ordinal = pile.pop(); ordinal !== undefined; ordinal = pile.pop()) {
    if (seen.has(ordinal)) continue
    seen.add(ordinal)
    const state = tasks[ordinal]?.state
    if (state === 'failed' || state === 'cancelled') roots.push(ordinal)
    else if (state === 'upstream_failed') pile.push(...(plan.operators[ordinal]?.upstream ?? []))
  }
  return idsIn(
    roots.toSorted((a, b) => a - b),
    facts.run,
    ['failed', 'cancelled'],
  )
}

/** Adds to `end`, the usual account of a success or a skip, or replaces it where the operator had no attempt. */
function withReuse(end: Reason, reuse: Reuse | undefined): Reason[] {
  if (reuse === undefined) return [end]
  const { run = null, changes = [], why = '' } = reuse
  const fields = changesInWords(changes)
  const details = { run, changes, fields }
  switch (reuse.kind) {
    case 'hit':
      return [reason('cache_hit', `its outputs came from the cache; run ${run} computed them`, { run }), end]
    case 'miss':
      return changes.length === 0
        ? [end, reason('cache_empty', 'it ran because it had no cached outputs')]
        : [reason('cache_miss', `it ran because it differs from run ${run} in ${fields}`, details), end]
    case 'bypassed':
      return [end, reason('cache_bypassed', `the cache was not used: ${why}`, { why })]
    case 'taken': {
      const taken = reason('taken', `it did not run; its outcome was reused from run ${run}`, { run })
      if (changes.length === 0) return [taken]
      return [taken, reason('taken_outdated', `since then it has changed in ${fields}`, details)]
    }
    case 'left_out':
      return [reason('left_out', 'it is outside the part of the DAG selected for this run')]
  }
}
