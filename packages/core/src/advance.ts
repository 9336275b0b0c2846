/**
 * The engine's state machine: `advance(run, event, ctx)` decides, without side effects, what an event changes.
 *
 *   event ──▶ advance ──▶ { head', tasks', facts } ──▶ one transaction ──▶ effects (publish, revoke) ──▶ ack
 *
 * Rules in force:
 * - an event of another attempt than the current one, of a final task or of a finished run is `ignored`, a normal
 *   value under at-least-once delivery;
 * - a transition outside the table of `states.ts` is `illegal`: a defect, reported, never carried out;
 * - attempts never decrease; a task that is not final has no `finishedAt`;
 * - a run is final exactly when all of its tasks are.
 * The caller applies the result to its copy with `applyAdvance` before it feeds the next event of the same run.
 */
import type { AdvanceContext } from './advance-context.ts'
import type { Instant } from './json.ts'
import type { EngineEvent, Effect, Fact, FailedEvent, StartedEvent, SucceededEvent } from './engine-event.ts'
import { retryDelayMs } from './retry-policy.ts'
import { newOperatorTask, type OperatorTask, type Run, type RunHead } from './run.ts'
import { RunDraft } from './run-draft.ts'
import { isFinalRunState, isFinalTaskState, isInFlightTaskState } from './states.ts'
import { staleness, type IgnoredWhy } from './staleness.ts'
import { countedAs } from './trigger-rules.ts'
import { wakeOfTask } from './wake.ts'
import { onLeaseExpired, onReturned } from './worker-loss.ts'

export type Advance =
  | {
      readonly kind: 'applied'
      readonly head: RunHead
      /** The changed tasks, each once, in their new form. */
      readonly tasks: readonly OperatorTask[]
      readonly facts: readonly Fact[]
      readonly effects: readonly Effect[]
    }
  | { readonly kind: 'ignored'; readonly why: IgnoredWhy }
  | {
      readonly kind: 'illegal'
      readonly from: string
      readonly to: string
      readonly event: EngineEvent['type']
    }

/** Decides what `event` changes in `run`. Pure: neither argument is changed. */
export function advance(run: Run, event: EngineEvent, ctx: AdvanceContext): Advance {
  const draft = new RunDraft(run, ctx)
  const why = decide(draft, event, ctx)
  if (why !== null) return { kind: 'ignored', why }
  draft.settle()
  const illegal = draft.illegal
  if (illegal !== null) return { kind: 'illegal', ...illegal, event: event.type }
  return {
    kind: 'applied',
    head: draft.head,
    tasks: draft.changedTasks(),
    facts: draft.facts,
    effects: draft.effects,
  }
}

/** Takes the decision over into the caller's copy of the run. */
export function applyAdvance(run: Run, result: Extract<Advance, { kind: 'applied' }>): void {
  for (const task of result.tasks) {
    const before = run.tasks[task.ordinal]
    if (before === undefined) continue
    const from = countedAs(before.state)
    const to = countedAs(task.state)
    run.tasks[task.ordinal] = task
    if (from === to) continue
    run.unfinished += Number(to === 'open') - Number(from === 'open')
    for (const down of run.plan.operators[task.ordinal]?.downstream ?? []) {
      const counts = run.upstreamCounts[down]
      if (counts === undefined) continue
      counts[from] -= 1
      counts[to] += 1
    }
  }
  run.head = result.head
}

function decide(draft: RunDraft, event: EngineEvent, ctx: AdvanceContext): IgnoredWhy | null {
  if ('ordinal' in event) return decideAttempt(draft, event, ctx)
  switch (event.type) {
    case 'run_created':
      return onRunCreated(draft)
    case 'cancel_requested':
      return onCancelRequested(draft, ctx)
    case 'cancel_deadline':
      return onCancelDeadline(draft)
    case 'rerun_requested':
      return onRerunRequested(draft, event)
  }
}

type AttemptEvent = Extract<EngineEvent, { ordinal: number }>

function decideAttempt(draft: RunDraft, event: AttemptEvent, ctx: AdvanceContext): IgnoredWhy | null {
  const task = draft.task(event.ordinal)
  if (event.type === 'published') return onPublished(draft, task, event.attempt, ctx)
  if (event.type === 'retry_due') return onRetryDue(draft, task, event.attempt)
  // Every other event counts only for the attempt that is in flight.
  const why = staleness(task, event.attempt)
  if (why !== null) return why
  switch (event.type) {
    case 'started':
      return onStarted(draft, task, event, ctx)
    case 'progressed':
      if (task.state !== 'running') return 'nothing_to_do'
      draft.put({ ...task, progress: event.progress })
      return null
    case 'succeeded':
      return onSucceeded(draft, task, event, ctx)
    case 'failed':
      return onFailed(draft, task, event, ctx)
    case 'revoked':
      return onRevoked(draft, task, event.reason, ctx)
    case 'deadline_passed':
      return onDeadlinePassed(draft, task, ctx)
    case 'lease_expired':
      return onLeaseExpired(draft, task, event.worker)
    case 'returned':
      return onReturned(draft, task, event.worker)
    case 'message_lost':
      return task.state === event.from ? onMessageLost(draft, task) : 'nothing_to_do'
  }
}

function onRunCreated(draft: RunDraft): IgnoredWhy | null {
  if (draft.head.state !== 'queued') return 'duplicate'
  draft.startRun()
  for (const operator of draft.plan.operators) draft.decideTask(operator.ordinal)
  return null
}

function onCancelRequested(draft: RunDraft, ctx: AdvanceContext): IgnoredWhy | null {
  if (isFinalRunState(draft.head.state)) return 'already_final'
  if (draft.head.state === 'cancelling') return 'duplicate'
  const revoked: string[] = []
  let running = 0
  for (const operator of draft.plan.operators) {
    const task = draft.task(operator.ordinal)
    if (isFinalTaskState(task.state)) continue
    if (isInFlightTaskState(task.state) && task.attemptId !== null) revoked.push(task.attemptId)
    // A running attempt reports its own end; what lies in a queue is final now and dropped by whoever receives it.
    if (task.state === 'running') running++
    else draft.finish(task, 'cancelled', {})
  }
  if (running > 0) draft.startCancelling(ctx.now + ctx.cancelGraceMs)
  else draft.cancelRun()
  // mutation point: cancel-revokes-nothing
  if (revoked.length > 0) draft.effects.push({ type: 'revoke', attemptIds: revoked })
  return null
}

function onCancelDeadline(draft: RunDraft): IgnoredWhy | null {
  if (draft.head.state !== 'cancelling') return 'already_final'
  const revoked: string[] = []
  for (const operator of draft.plan.operators) {
    const task = draft.task(operator.ordinal)
    if (isFinalTaskState(task.state)) continue
    if (task.attemptId !== null) revoked.push(task.attemptId)
    draft.finish(task, 'cancelled', {})
  }
  // No answer came in time, so the first revocation may have been lost with a scheduler or a connection.
  if (revoked.length > 0) draft.effects.push({ type: 'revoke', attemptIds: revoked })
  return null
}

/**
 * Resets operators to `pending` and starts the run again. 'failed' takes every operator that did not succeed (and
 * what hangs on it); an ordinal takes that operator and, unless `only`, all that is downstream of it. Operators
 * outside the set keep their results, and their artifacts are the inputs of those that run again.
 */
function onRerunRequested(
  draft: RunDraft,
  { from, only, version, isQueued = false }: Extract<EngineEvent, { type: 'rerun_requested' }>,
): IgnoredWhy | null {
  if (!isFinalRunState(draft.head.state)) return 'not_final'
  // A request that is delivered again after its rerun has ended must not start another one.
  // mutation point: rerun-repeats
  if (version !== undefined && version !== draft.head.version) return 'duplicate'
  const chosen = new Set<number>()
  const pile: number[] = []
  for (const { ordinal } of draft.plan.operators) {
    const { state } = draft.task(ordinal)
    if (from === 'failed' ? state !== 'succeeded' && state !== 'skipped' : ordinal === from)
      pile.push(ordinal)
  }
  while (pile.length > 0) {
    const ordinal = pile.pop()
    if (ordinal === undefined || chosen.has(ordinal)) continue
    // What a partial run left out, a deployment for example, runs only when it is named.
    if (ordinal !== from && draft.task(ordinal).result?.reuse?.kind === 'left_out') continue
    chosen.add(ordinal)
    // A condition is evaluated anew, because what it read may have been run again since.
    const { guard } = draft.operator(ordinal)
    if (guard !== undefined) chosen.add(guard)
    if (!(only && from !== 'failed')) pile.push(...draft.operator(ordinal).downstream)
  }
  if (chosen.size === 0) return 'nothing_to_do'
  if (isQueued) draft.requeueRun()
  else draft.restartRun()
  for (const ordinal of chosen) {
    const task = draft.task(ordinal)
    draft.archive(task)
    draft.put({ ...newOperatorTask(ordinal), attempt: task.attempt, attemptId: task.attemptId })
  }
  if (!isQueued) for (const ordinal of chosen) draft.decideTask(ordinal)
  return null
}

function onPublished(
  draft: RunDraft,
  task: OperatorTask,
  attempt: number,
  ctx: AdvanceContext,
): IgnoredWhy | null {
  if (task.attempt !== attempt) return 'stale_attempt'
  if (task.state !== 'ready') return 'duplicate'
  // The time limit of a plain task counts from `readyAt`, and must not include the time that its pool held it.
  const readyAt = draft.operator(task.ordinal).task === undefined ? task.readyAt : ctx.now
  draft.move(task, { state: 'queued', readyAt })
  return null
}

/**
 * When the attempt started, by the worker's clock where that is believable: not before the attempt was ready and not in
 * the future. Otherwise now: a wrong clock must not make a time limit pass.
 */
const startOf = (task: OperatorTask, startedAt: Instant | null, ctx: AdvanceContext): Instant =>
  startedAt === null || startedAt > ctx.now || startedAt < (task.readyAt ?? 0) ? ctx.now : startedAt

/** The start that a result tells of; one that was recorded already stands. */
const startSeen = (task: OperatorTask, startedAt: Instant | null, ctx: AdvanceContext): Instant | null =>
  startedAt === null || task.startedAt !== null ? task.startedAt : startOf(task, startedAt, ctx)

function onStarted(
  draft: RunDraft,
  task: OperatorTask,
  event: StartedEvent,
  ctx: AdvanceContext,
): IgnoredWhy | null {
  const startedAt = startOf(task, event.startedAt, ctx)
  const { worker } = event
  // Once leased, the attempt stays so: a late STARTED of somebody else must not hide that no delivery guards it.
  if (task.isLeased && !event.isLeased) return 'duplicate'
  const isLeased = task.isLeased || event.isLeased
  if (task.state !== 'running') draft.move(task, { state: 'running', worker, startedAt, isLeased })
  else if (task.worker !== worker)
    // A second STARTED of the same attempt is a redelivery to another worker: the latest one holds it.
    draft.put({ ...task, worker, startedAt, isLeased, progress: null })
  else if (isLeased !== task.isLeased) draft.put({ ...task, isLeased })
  else return 'duplicate'
  return null
}

function onSucceeded(draft: RunDraft, task: OperatorTask, event: SucceededEvent, ctx: AdvanceContext): null {
  const { result } = event
  draft.finish(task, result.skipped === undefined ? 'succeeded' : 'skipped', {
    result,
    worker: event.worker ?? task.worker,
    startedAt: startSeen(task, event.startedAt, ctx),
  })
  if (result.deployment !== undefined) draft.facts.push({ type: 'deployed', ordinal: task.ordinal })
  return null
}

function onFailed(
  draft: RunDraft,
  task: OperatorTask,
  event: Pick<FailedEvent, 'failure' | 'retryable' | 'worker' | 'startedAt'>,
  ctx: AdvanceContext,
): null {
  const seen: OperatorTask = {
    ...task,
    error: event.failure,
    worker: event.worker ?? task.worker,
    startedAt: startSeen(task, event.startedAt, ctx),
  }
  const { retry } = draft.operator(task.ordinal)
  if (draft.head.state === 'cancelling') draft.finish(task, 'cancelled', { error: event.failure })
  else if (event.retryable && task.retries < retry.max) {
    const retries = task.retries + 1
    draft.archive(seen)
    draft.move(seen, {
      state: 'retry_wait',
      retries,
      retryAt: ctx.now + retryDelayMs(retry, retries, ctx.draw),
      progress: null,
    })
  } else draft.finish(task, 'failed', seen)
  return null
}

/** A worker dropped or stopped the attempt. Outside a cancelled run that is a failure like any other. */
function onRevoked(draft: RunDraft, task: OperatorTask, reason: string, ctx: AdvanceContext): null {
  if (draft.head.state === 'cancelling') {
    draft.finish(task, 'cancelled', {})
    return null
  }
  const failure = { code: 'TASK_CANCELLED', message: `the attempt was revoked: ${reason}` } as const
  return onFailed(draft, task, { failure, retryable: true, worker: null, startedAt: null }, ctx)
}

function onRetryDue(draft: RunDraft, task: OperatorTask, attempt: number): IgnoredWhy | null {
  if (task.attempt !== attempt) return 'stale_attempt'
  if (task.state !== 'retry_wait') return 'duplicate'
  draft.makeReady(task)
  return null
}

function onDeadlinePassed(draft: RunDraft, task: OperatorTask, ctx: AdvanceContext): IgnoredWhy | null {
  // The attempt may have started anew since, on another worker: then this deadline was the first start's.
  const wake = wakeOfTask(draft, task)
  if (wake === null || ctx.now < wake.at) return 'nothing_to_do'
  if (task.attemptId !== null) draft.effects.push({ type: 'revoke', attemptIds: [task.attemptId] })
  const failure = {
    code: 'TASK_TIMED_OUT',
    message: 'no result within the time limit and its grace period',
  } as const
  return onFailed(draft, task, { failure, retryable: true, worker: null, startedAt: null }, ctx)
}

function onMessageLost(draft: RunDraft, task: OperatorTask): null {
  // What was to be stopped has ended with the process that it ran in.
  if (draft.head.state === 'cancelling') draft.finish(task, 'cancelled', {})
  else if (task.state === 'ready') draft.effects.push({ type: 'dispatch', ordinal: task.ordinal })
  else draft.resend(task)
  return null
}
