/** A revocation is stored in the history and the broker, then broadcast. `RevocationKeeper` repeats it for the workers that missed the broadcast. */
import { defined } from '@celeriac/celery'
import type { RevokeTaskCallsBody, TaskCallChangesView, TaskCallOutcomeView } from '@celeriac/contracts'
import { AppError, presumedEndReasons, type CallState, type RecordedCall } from '@celeriac/core'
import { encodeControlRequest, RevocationLog } from '@celeriac/queue'
import { unfinishedStates } from '@celeriac/queue/failures'
import {
  findStoredEnds,
  mapInBatches,
  requireHistory,
  requireTaskBroker,
  selectCalls,
  type CallDeps,
} from './call-selection.ts'
import { findOperatorRuns } from './operator-calls.ts'
import { planUnrecorded } from './unrecorded-calls.ts'

const operatorFails =
  'it is an operator of a DAG run, which retries it or counts it as failed; stop the run with celeriac cancel'

/** The history keeps the revocation of a call that waits for even longer. */
const loggedMs = 90 * 86_400_000

/** @throws AppError BROKER_UNAVAILABLE, CONFLICT_HISTORY_INCOMPLETE */
export async function revokeCalls(
  request: RevokeTaskCallsBody,
  deps: CallDeps,
): Promise<TaskCallChangesView> {
  const { terminate, dry_run: isDryRun } = request
  const history = requireHistory(deps)
  const { ids: given, page } = await selectCalls(request, { states: unfinishedStates }, deps)
  const retries = await findRetries(request.filter === undefined ? given : [], deps)
  const ids = [...new Set([...given, ...retries.values()])]
  const unknown: string[] = []
  const recorded: RecordedCall[] = []
  const decided = await mapInBatches(ids, async (batch) => {
    const calls = new Map((await history.findCalls(batch)).map((call) => [call.taskId, call]))
    recorded.push(...calls.values())
    const ends = await findStoredEnds(batch, deps)
    unknown.push(...batch.filter((id) => !calls.has(id) && !ends.has(id)))
    const runs = await findOperatorRuns(calls.values(), deps)
    return batch.map((id) => {
      const item = decide(id, calls.get(id), ends.get(id), terminate)
      const run = runs.get(id)
      const isAwaited = run?.finishedAt === null && run.tasks.some(({ attemptId }) => attemptId === id)
      if (item.outcome !== 'revoked' || !isAwaited) return item
      return { ...item, message: [operatorFails, item.message].filter(Boolean).join('; ') }
    })
  })
  const items = decided.slice(0, given.length).map((item) => answerByRetry(item, retries, decided))
  const revoked = decided.flatMap(({ id, outcome }) => (outcome === 'revoked' ? [id] : []))
  const filters =
    request.filter && page.until ? await planUnrecorded(request.filter, page.until, recorded, deps) : []
  const answer = { ...page, items, ...(filters.length > 0 && { covers_unrecorded: true }) }
  if (isDryRun || revoked.length + filters.length === 0) return answer

  const broker = requireTaskBroker(deps)
  // A revocation is stored with its call. Any later report takes precedence over this placeholder.
  const at = deps.clock.now()
  await history.recordCalls(unknown.map((taskId) => ({ taskId, source: 'event', state: 'waiting', at })))
  await history.revokeCalls(revoked)
  // Later pages repeat the filter, which the log then keeps once.
  const revocations = revoked.map((id) => ({ id, at, isReplaced: false, expiresAt: at + loggedMs }))
  const isLogged = await new RevocationLog(broker, deps.topology.prefix, deps.clock)
    .add({ revocations, filters })
    .then(
      () => true,
      () => false,
    )
  const command = {
    method: 'revoke',
    arguments: {
      task_id: revoked,
      terminate,
      signal: 'SIGTERM',
      celeriac_stored: isLogged,
      celeriac_filters: filters.map(defined),
    },
    clock: 0,
  }
  const [outcome] = await broker.publish([encodeControlRequest(deps.topology.controlExchange, command)])
  if (outcome === 'confirmed' && isLogged) return answer
  throw new AppError('BROKER_UNAVAILABLE', 'some workers may not learn of the revocation; repeat the request')
}

/** Maps each of these calls that was retried, and each of their retries that was, to the id of its retry. */
async function findRetries(ids: readonly string[], deps: CallDeps): Promise<ReadonlyMap<string, string>> {
  const retries = new Map<string, string>()
  for (let next = ids; next.length > 0;) {
    const calls = await mapInBatches(next, (batch) => requireHistory(deps).findCalls(batch))
    for (const { taskId, retriedAs } of calls) if (retriedAs !== null) retries.set(taskId, retriedAs)
    next = calls.flatMap(({ retriedAs }) => (retriedAs === null || retries.has(retriedAs) ? [] : retriedAs))
    await deps.admitCalls?.(next)
  }
  return retries
}

/** A call that was retried goes on under the id of its latest retry. */
function answerByRetry(
  item: TaskCallOutcomeView,
  retries: ReadonlyMap<string, string>,
  decided: readonly TaskCallOutcomeView[],
): TaskCallOutcomeView {
  const ids = new Set([item.id])
  for (const id of ids) ids.add(retries.get(id) ?? id)
  const latest = [...ids].at(-1)
  const retry = latest === item.id ? undefined : decided.find(({ id }) => id === latest)
  if (retry?.outcome !== 'revoked') return item
  const message = [`its retry ${retry.id} is revoked`, retry.message].filter(Boolean).join('; ')
  return { ...retry, id: item.id, message, retried_as: retry.id }
}

function decide(
  id: string,
  call: RecordedCall | undefined,
  storedEnd: CallState | undefined,
  terminate: boolean,
): TaskCallOutcomeView {
  const revoked = {
    id,
    name: call?.name ?? null,
    outcome: 'revoked',
    reason: null,
    message: null,
    retried_as: null,
  } as const
  const state = storedEnd ?? call?.state
  // Callers that record nothing, and sampling, leave waiting calls out of the history.
  if (state === undefined)
    return { ...revoked, message: 'the history has no such call; workers will discard it if it arrives' }
  if (state === 'running' && !terminate)
    return { ...revoked, message: 'it is running, so it will finish but not retry; stop it with --terminate' }
  // A call that was marked while it waited may have started after all, so its revocation can be repeated.
  const mayStillRun = storedEnd === undefined && presumedEndReasons.includes(call?.reason ?? '')
  const hasFinished = state !== 'revoked' && !unfinishedStates.includes(state) && !mayStillRun
  return hasFinished
    ? {
        ...revoked,
        outcome: 'unchanged',
        reason: 'finished',
        message: `it has already finished: ${state}`,
      }
    : revoked
}
