/**
 * Approve, reject and skip. As for a cancel, the engine alone writes the outcome. Each event names an attempt, so of
 * several requests the first takes effect, and none reaches a rerun.
 */
import type { DecisionView } from '@celeriac/contracts'
import {
  AppError,
  isAtLeast,
  mayUse,
  mustWaitForAdmission,
  readsFrom,
  scopeFor,
  skipFault,
  type Grant,
  type OperatorTask,
  type OperatorTaskRecord,
} from '@celeriac/core'
import { refuseArchivedDag } from '../dags/archive-dag.ts'
import type { Admission } from './admission.ts'
import { runNotFound, tellEngine, type ChangeRunDeps } from './change-run.ts'
import { requireRunOwner, type GuardDeps } from '../teams/admit-writes.ts'

export interface OperatorRequest extends OperatorTaskRecord {
  readonly runId: string
  /** The attempt that the caller has seen. */
  readonly attempt: number | undefined
  /** The name of the user or token. */
  readonly by: string
}

type Decision = Pick<DecisionView, 'decision' | 'by' | 'comment'>

/** Throws AUTH_FORBIDDEN, CONFLICT_OPERATOR_STATE, BROKER_UNAVAILABLE. */
export async function requestDecision(
  request: OperatorRequest & Decision & { readonly grant: Grant },
  deps: ChangeRunDeps & GuardDeps,
): Promise<DecisionView> {
  const { runId, operator, task, decision, by, comment } = request
  const owner = await requireRunOwner(runId, deps)
  const grant = (owner && deps.teamGuard?.grantIn(owner.team)) ?? request.grant
  const { ordinal, attempt } = task
  if (operator.wait?.kind !== 'approval') throw conflict(request, task, 'is not an approval')
  const { role } = operator.wait
  if (!mayUse(grant, role)) {
    const missing = isAtLeast(grant.role, role)
      ? `the token scope ${scopeFor(role)}, which your token lacks; use a token that has it`
      : `the role ${role}${owner ? ` in the team ${owner.team}` : ''}, but yours is ${grant.role}`
    throw new AppError('AUTH_FORBIDDEN', `deciding ${operator.id} needs ${missing}`, {
      details: { needs: role, role: grant.role, scopes: [...grant.scopes] },
    })
  }
  requireSeenAttempt(request)
  if (task.state !== 'waiting') throw notWaiting(request, task)
  const head = await deps.store.findRunHead(runId)
  if (head === null) throw runNotFound(runId)
  let latest = task
  const isOpen = (): boolean => latest.state === 'waiting' && latest.attempt === attempt
  const isTakenUp = async (): Promise<boolean> => {
    latest = await readTask(request, deps)
    return !isOpen()
  }
  const approved = decision === 'approved'
  await tellEngine(
    { event: 'operator.decide', run_id: runId, ordinal, attempt, by, approved, comment },
    head.partition,
    isTakenUp,
    deps,
  )
  const answer = { run_id: runId, operator_id: operator.id, attempt, decision, by, comment }
  if (isOpen()) return { ...answer, is_applied: false }
  requireSeenAttempt({ ...request, attempt, task: latest })
  const made = decisionOf(latest)
  if (made?.decision !== decision || made.by !== by || made.comment !== comment)
    throw notWaiting(request, latest)
  return { ...answer, is_applied: true }
}

function decisionOf({ state, result, error }: OperatorTask): Decision | null {
  const isApproved = state === 'succeeded'
  const { by, comment } =
    (isApproved ? result?.values : error?.code === 'TASK_REJECTED' && error.details) || {}
  if (typeof by !== 'string') return null
  return {
    decision: isApproved ? 'approved' : 'rejected',
    by,
    comment: typeof comment === 'string' ? comment : null,
  }
}

function notWaiting(request: OperatorRequest, task: OperatorTask): AppError {
  const made = decisionOf(task)
  if (made !== null) return conflict(request, task, `was already ${made.decision} by ${made.by}`, made)
  if (task.state === 'pending') return conflict(request, task, 'is not waiting for a decision yet')
  return conflict(request, task, `is not waiting for a decision; its state is ${task.state}`)
}

/** Throws CONFLICT_OPERATOR_STATE, BROKER_UNAVAILABLE. */
export async function requestSkip(
  request: OperatorRequest,
  deps: ChangeRunDeps & { readonly admission: Pick<Admission, 'gate' | 'kick'> },
): Promise<void> {
  const { runId, task, by } = request
  const { ordinal, attempt } = task
  const [run, limits] = await Promise.all([
    deps.store.findRunOutline(runId),
    deps.store.findAdmission({ runId, maxActiveRuns: null }),
  ])
  if (run === null || limits === null) throw runNotFound(runId)
  requireSeenAttempt(request)
  if (run.head.finishedAt !== null) await refuseArchivedDag(run.head.dagId, deps.store)
  const fault = skipFault(run, task)
  if (fault !== null) throw conflict(request, task, `was not skipped: ${fault}`)
  const readers = run.plan.operators
    .filter((each) => each.itemOf === undefined && readsFrom(each, ordinal))
    .map(({ id }) => id)
  if (readers.length > 0) {
    const named = readers.slice(0, 5).join(', ') + (readers.length > 5 ? ' and others' : '')
    const why = `was not skipped: its outputs or values are read by ${named}; fix it and rerun it`
    throw conflict(request, task, why, { readers: readers.slice(0, 100) })
  }
  // The flag is also sent for an open run, which may have ended by the time the engine reads the event.
  const queued = mustWaitForAdmission(limits, deps.admission.gate())
  const isTakenUp = async (): Promise<boolean> => {
    const latest = await readTask(request, deps)
    return latest.state !== 'failed' || latest.attempt !== attempt
  }
  await tellEngine(
    { event: 'operator.skip', run_id: runId, ordinal, attempt, by, ...(queued && { queued }) },
    run.head.partition,
    isTakenUp,
    deps,
  )
  if (queued) deps.admission.kick()
}

async function readTask(
  { runId, operator }: OperatorRequest,
  { store }: ChangeRunDeps,
): Promise<OperatorTask> {
  const found = await store.findOperatorTask({ runId, operatorId: operator.id })
  if (found === null) throw runNotFound(runId)
  return found.task
}

function requireSeenAttempt(request: OperatorRequest): void {
  const { attempt, task } = request
  if (attempt !== undefined && attempt !== task.attempt)
    throw conflict(request, task, `is at attempt ${task.attempt}, not ${attempt}; look at the run again`)
}

const conflict = (
  { runId, operator }: OperatorRequest,
  { state, attempt }: OperatorTask,
  fault: string,
  details: AppError['details'] = {},
): AppError =>
  new AppError('CONFLICT_OPERATOR_STATE', `${operator.id} ${fault}`, {
    details: { run_id: runId, operator_id: operator.id, state, attempt, ...details },
  })
