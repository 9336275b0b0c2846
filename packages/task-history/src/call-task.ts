/** Sends a new call of a plain task, as unsigned JSON. */
import { newCall, writeTask } from '@celeriac/celery'
import type { CallTaskBody, SentTaskCallView } from '@celeriac/contracts'
import { AppError, maxTaskBytes } from '@celeriac/core'
import { encodeBody, isReservedQueue, noFollowers, readArguments } from '@celeriac/queue/failures'
import { fieldProblem } from '@celeriac/runtime/http'
import { requireHistory, type CallDeps } from './call-selection.ts'
import { publishCalls } from './publish-calls.ts'

/** Celery's built-in tasks call the tasks that their arguments name, which could be an operator with any code. */
const reservedTask = /^(?:celeriac|celery)\./

const invalidField = (field: string, reason: string, message: string): AppError =>
  new AppError('VALIDATION_BODY_INVALID', 'the task was not called', {
    details: { reason, problems: [{ ...fieldProblem(`body.${field}`, message) }] },
  })

/** @throws AppError VALIDATION_BODY_INVALID, CONFLICT_HISTORY_OFF, CONFLICT_NO_TASK_WORKER, BROKER_UNAVAILABLE */
export async function callTask(request: CallTaskBody, deps: CallDeps): Promise<SentTaskCallView> {
  const history = requireHistory(deps)
  const { name, queue = deps.topology.celeryQueue, priority = 0 } = request
  if (reservedTask.test(name))
    throw invalidField('name', 'task_reserved', 'names that begin with celeriac. or celery. are reserved')
  if (isReservedQueue(queue, deps.topology.prefix))
    throw invalidField('queue', 'queue_reserved', 'this queue is reserved for the platform; name another')
  deps.checkTaskQueue?.(queue)

  const [id, at] = [deps.newId(), deps.clock.now()]
  const [eta, expiresAt] = [request.countdown_s, request.expires_s].map((seconds) =>
    seconds === undefined ? undefined : at + Math.round(seconds * 1_000),
  )
  const { values, reprs } = readArguments(request)
  const call = {
    ...newCall(id, name, [], {}),
    ...reprs,
    priority,
    eta: toIso(eta),
    expires: toIso(expiresAt),
  }
  const body = encodeBody({ serializer: 'json', ...values, embed: noFollowers })
  const message = writeTask(call, { exchange: '', routingKey: queue }, body)
  const [outcome] = await publishCalls([{ ...message, maxBytes: maxTaskBytes }], deps)
  if (outcome === 'unroutable')
    throw invalidField(
      'queue',
      'queue_missing',
      'the queue does not exist; start a worker for it, or name another',
    )
  if (outcome !== 'confirmed') {
    const text =
      outcome === 'rejected'
        ? 'the broker refused the message; check whether the queue is full'
        : `the broker did not confirm the message, so the task may still run; look for ${id} before you call it again`
    throw new AppError('BROKER_UNAVAILABLE', text, { details: { task_id: id } })
  }
  // The arguments are left to the worker's report, because only the worker knows how to redact them.
  const report = { taskId: id, name, queue, attempt: 0, at, sentAt: at, eta, expiresAt }
  // The task is on its way. An error now would make the user call it a second time.
  await history
    .recordCalls([{ ...report, source: 'record', state: 'waiting' }])
    .catch((err: unknown) => deps.logger.warn({ err, task_id: id }, 'a call was sent, but not recorded'))
  return { id, name, queue }
}

/** Python before 3.11 cannot read the zone `Z`. */
const toIso = (at: number | undefined): string | null =>
  at === undefined ? null : new Date(at).toISOString().replace('Z', '+00:00')
