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
import { settleDoubts } from '../models/model-doubts.ts'
import type { AdvanceContext } from './advance-context.ts'
import { unquoteVerdict } from '../encoding/condition-text.ts'
import { withBase } from '../runs/dataset-trail.ts'
import type { Instant } from '../encoding/json.ts'
import type { EngineEvent, Effect, Fact, FailedEvent, StartedEvent, SucceededEvent } from './engine-event.ts'
import { collectItems } from '../values/item-values.ts'
import { countItems, withItems } from '../runs/items.ts'
import type { DagPlan } from '../plans/plan.ts'
import { lockOf } from './locks.ts'
import { onRerunRequested, onSkipRequested } from './rerun.ts'
import type { FanOut, OperatorTask, Run, RunHead, TaskProgress } from '../runs/run.ts'
import { RunDraft } from './run-draft.ts'
import { decideTask, settle } from './settle.ts'
import { isFinalTaskState } from './states.ts'
import { staleness, type IgnoredWhy } from './staleness.ts'
import { onCancelDeadline, onCancelRequested, onFinallyDeadline, onRunTimedOut } from './stop-run.ts'
import { countStates } from '../plans/trigger-rules.ts'
import { countedFor, countUpstream } from '../plans/upstream.ts'
import { beginAttempt, onLockGranted, onNotYet, onWaitEvent } from './waiting.ts'
import { wakeOfTask } from './wake.ts'
import { onLeaseExpired, onReturned, replaceUndelivered, retryCrowdedOut } from './worker-loss.ts'
import { markUnlisted } from '../values/unlisted-values.ts'

export type Advance =
  | {
      readonly kind: 'applied'
      readonly head: RunHead
      /** The changed tasks, each once, in their new form. */
      readonly tasks: readonly OperatorTask[]
      readonly facts: readonly Fact[]
      readonly effects: readonly Effect[]
      /** Present when a `for_each` added items. Their tasks are new, and follow the existing ones in order. */
      readonly plan?: DagPlan
      /** Present when items changed. */
      readonly fanOuts?: ReadonlyMap<number, FanOut>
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
  settle(draft)
  const illegal = draft.illegal
  if (illegal !== null) return { kind: 'illegal', ...illegal, event: event.type }
  return {
    kind: 'applied',
    head: draft.head,
    tasks: draft.changedTasks(),
    facts: draft.facts,
    effects: draft.effects,
    ...(draft.plan !== run.plan && { plan: draft.plan }),
    ...(draft.changedFanOuts !== undefined && { fanOuts: draft.changedFanOuts }),
  }
}

/** A run in memory, from its stored parts. */
export function assembleRun(head: RunHead, written: DagPlan, tasks: readonly OperatorTask[]): Run {
  const plan = withItems(written, tasks)
  return {
    head,
    plan,
    tasks: [...tasks],
    unfinished: tasks.filter((task) => !isFinalTaskState(task.state)).length,
    upstreamCounts: plan.operators.map((operator) => countUpstream(operator, { plan, tasks })),
    fanOuts: countItems(tasks),
    ...(tasks.some((task) => task.sensitivity !== undefined) && { hasSensitiveTask: true }),
  }
}

/** Takes the decision over into the caller's copy of the run. */
export function applyAdvance(run: Run, result: Extract<Advance, { kind: 'applied' }>): void {
  if (result.plan !== undefined) run.plan = result.plan
  const { operators } = run.plan
  for (const task of result.tasks) {
    const [before, source] = [run.tasks[task.ordinal], operators[task.ordinal]]
    if (source === undefined) continue
    run.tasks[task.ordinal] = task
    if (task.sensitivity !== undefined) run.hasSensitiveTask = true
    run.upstreamCounts[task.ordinal] ??= countStates([])
    run.unfinished += Number(isOpen(task)) - Number(isOpen(before))
    if (before === undefined || (isOpen(before) && isOpen(task))) continue
    for (const down of source.downstream) {
      const [counts, target] = [run.upstreamCounts[down], operators[down]]
      if (counts === undefined || target === undefined) continue
      counts[countedFor(target, source, before)] -= 1
      counts[countedFor(target, source, task)] += 1
    }
  }
  for (const [ordinal, fanOut] of result.fanOuts ?? []) run.fanOuts.set(ordinal, fanOut)
  run.head = result.head
}

const isOpen = (task: OperatorTask | undefined): boolean =>
  task !== undefined && !isFinalTaskState(task.state)

function decide(draft: RunDraft, event: EngineEvent, ctx: AdvanceContext): IgnoredWhy | null {
  if ('ordinal' in event) return decideAttempt(draft, event, ctx)
  switch (event.type) {
    case 'run_created':
      return onRunCreated(draft)
    case 'cancel_requested':
      return onCancelRequested(draft, event.isForced === true)
    case 'cancel_deadline':
      return onCancelDeadline(draft)
    case 'run_timed_out':
      return onRunTimedOut(draft, event.at)
    case 'finally_deadline':
      return onFinallyDeadline(draft, event.at)
    case 'rerun_requested':
      return onRerunRequested(draft, event)
  }
}

type AttemptEvent = Extract<EngineEvent, { ordinal: number }>

function decideAttempt(draft: RunDraft, event: AttemptEvent, ctx: AdvanceContext): IgnoredWhy | null {
  const task = draft.task(event.ordinal)
  if (event.type === 'published') return onPublished(draft, task, event.attempt, ctx)
  if (event.type === 'retry_due') return onRetryDue(draft, task, event.attempt)
  if (event.type === 'lock_granted') return onLockGranted(draft, task, event.attempt)
  if (event.type === 'skip_requested') return onSkipRequested(draft, task, event)
  if (event.type === 'wait_due' || event.type === 'decided' || event.type === 'child_ended')
    return onWaitEvent(draft, task, event)
  // Every other event counts only for the attempt that is in flight.
  const why = staleness(task, event.attempt)
  if (why !== null) return why
  if ('isSensitive' in event) draft.markSensitive(task.ordinal)
  const lock = lockOf(draft.operator(task.ordinal))
  if (lock !== undefined && task.state === 'running' && task.attemptId !== null) {
    // Only the first worker to report its start may run it.
    const isHolder = 'worker' in event && event.worker === task.worker
    if (event.type === 'started' && !isHolder) return 'duplicate'
    if (event.type === 'not_yet' || (isHolder && event.type !== 'started' && event.type !== 'lease_expired'))
      draft.effects.push({ type: 'release_lock', lock, attemptId: task.attemptId })
  }
  switch (event.type) {
    case 'started':
      return onStarted(draft, task, event, ctx)
    case 'progressed':
      return onProgressed(draft, task, event.progress, ctx)
    case 'succeeded':
      return onSucceeded(draft, task, event, ctx)
    case 'failed':
      return replaceUndelivered(draft, task, event.failure) ? null : onFailed(draft, task, event, ctx)
    case 'not_yet':
      return onNotYet(draft, task, event)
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
  for (const operator of draft.plan.operators) decideTask(draft, operator.ordinal)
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

/**
 * A worker that adopts a job on a cluster keeps its first start. If the time limit passed while the job had no worker,
 * the time counts from the adoption, because the job may have finished in time.
 */
function adoptedStartOf(draft: RunDraft, { ordinal, state, startedAt }: OperatorTask): Instant | null {
  const { executor, timeoutMs } = draft.operator(ordinal)
  if (executor !== 'dc' || startedAt === null) return null
  return state === 'running' || draft.ctx.now < startedAt + (timeoutMs ?? Infinity) ? startedAt : null
}

function onStarted(
  draft: RunDraft,
  task: OperatorTask,
  event: StartedEvent,
  ctx: AdvanceContext,
): IgnoredWhy | null {
  const startedAt = adoptedStartOf(draft, task) ?? startOf(task, event.startedAt, ctx)
  const { worker } = event
  // Once leased, the attempt stays so: a late STARTED of somebody else must not hide that no delivery guards it.
  if (task.isLeased && !event.isLeased) return 'duplicate'
  const isLeased = task.isLeased || event.isLeased
  if (task.state !== 'running') draft.move(task, { state: 'running', worker, startedAt, isLeased })
  else if (task.worker !== worker) {
    // A second STARTED of the same attempt is a redelivery to another worker: the latest one holds it.
    draft.put({ ...task, worker, startedAt, isLeased, progress: null })
  } else if (isLeased !== task.isLeased) draft.put({ ...task, isLeased })
  else return 'duplicate'
  return null
}

function onProgressed(
  draft: RunDraft,
  task: OperatorTask,
  progress: TaskProgress,
  ctx: AdvanceContext,
): IgnoredWhy | null {
  if (task.state !== 'running') return 'nothing_to_do'
  const isPrepared = task.progress?.preparing === true && progress.preparing !== true
  draft.put({ ...task, progress, ...(isPrepared && { startedAt: ctx.now }) })
  return null
}

function onSucceeded(draft: RunDraft, task: OperatorTask, event: SucceededEvent, ctx: AdvanceContext): null {
  const { forEach, condition } = draft.operator(task.ordinal)
  let result = markUnlisted(draft, task, withBase(draft.run, task.ordinal, event.result))
  if (forEach !== undefined) result = collectItems(draft, task, result)
  if (condition !== undefined && result.skipped !== undefined)
    result = { ...result, skipped: unquoteVerdict(result.skipped) }
  result = settleDoubts(
    result,
    (id) => {
      const origin = draft.run.plan.operators.find((each) => each.id === id)
      return (
        origin && { ...origin, sensitivity: draft.task(origin.ordinal).sensitivity ?? origin.sensitivity }
      )
    },
    { ...draft.run.plan.operators[task.ordinal], sensitivity: task.sensitivity },
  )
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
    worker: event.worker ?? task.worker,
    startedAt: startSeen(task, event.startedAt, ctx),
  }
  if (!retryCrowdedOut(draft, seen, event.failure)) draft.fail(seen, event.failure, event.retryable)
  return null
}

/** A worker dropped or stopped the attempt. Outside a cancelled run that is a failure like any other. */
function onRevoked(draft: RunDraft, task: OperatorTask, reason: string, ctx: AdvanceContext): null {
  if (draft.isStopping(task.ordinal)) {
    draft.finish(task, 'cancelled', {})
    return null
  }
  const failure = { code: 'TASK_CANCELLED', message: `the attempt was revoked: ${reason}` } as const
  return onFailed(draft, task, { failure, retryable: true, worker: null, startedAt: null }, ctx)
}

function onRetryDue(draft: RunDraft, task: OperatorTask, attempt: number): IgnoredWhy | null {
  if (task.attempt !== attempt) return 'stale_attempt'
  if (task.state !== 'retry_wait') return 'duplicate'
  beginAttempt(draft, task)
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
  if (draft.isStopping(task.ordinal)) draft.finish(task, 'cancelled', {})
  else if (task.state === 'ready') draft.effects.push({ type: 'dispatch', ordinal: task.ordinal })
  // The worker of an attempt with a lock may still run it, so no other must get the same attempt.
  else if (task.state === 'running' && lockOf(draft.operator(task.ordinal))) draft.makeReady(task)
  else draft.resend(task)
  return null
}
