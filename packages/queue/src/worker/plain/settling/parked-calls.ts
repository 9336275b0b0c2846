import {
  afterFailure,
  callHeader,
  decodeTaskCall,
  newCall,
  WorkerLostError,
  type TaskCall,
} from '@celeriac/celery'
import type { AppError, Delivery } from '@celeriac/core'
import { failResumedHolds } from '../../../failures/replaced-ends.ts'
import { identifyReceived } from '../../../identity/identify-calls.ts'
import { failureOf } from '../handler-outcome.ts'
import { runFailureHook } from './failure-hook.ts'
import { StepRunner, type StepDeps } from './step-runner.ts'

/** Fails a call whose message is about to be parked, so that its caller and its chord stop waiting. Never rejects. */
export async function failParked(delivery: Delivery, error: AppError, deps: StepDeps): Promise<void> {
  try {
    const isPoison = error.code === 'TASK_WORKER_LOST'
    const call = isPoison ? decodeTaskCall(delivery, deps.app.codec) : callOfHeaders(delivery, error)
    if (call === null) return
    if (deps.app.settler !== undefined)
      return void (await deps.app.settler.report(delivery, { reason: 'parked', detail: error.message }))
    const identified = identifyReceived(call, delivery.body)
    const steps = new StepRunner(deps, identified, delivery.queue)
    const storesResult = !call.ignoreResult && deps.tasks.find(call.task)?.options.ignoreResult !== true
    const ended = { call, children: [], storesResult, priority: null }
    const cause = isPoison ? new WorkerLostError(['the call was delivered too often, and is parked']) : error
    const failure = { ...failureOf(cause), traceback: null }
    await failResumedHolds(call, deps)
    await steps.tell(afterFailure(ended, failure, steps.context, steps.isInline))
    const isSensitive = call.argsrepr === '(...)' || deps.tasks.find(call.task)?.options.sensitive === true
    if (isPoison)
      await runFailureHook({ call: identified, queue: delivery.queue, failure, isSensitive }, deps)
  } catch (err) {
    deps.logger.warn({ err, task_id: delivery.correlationId }, 'a parked call has no result')
  }
}

/** A message that fails its signature check may be forged, and must not end the call whose id it names. */
function callOfHeaders({ headers = {}, replyTo }: Delivery, error: AppError): TaskCall | null {
  const { id, task } = headers
  if (
    typeof id !== 'string' ||
    id === '' ||
    typeof task !== 'string' ||
    error.code === 'BROKER_SIGNATURE_INVALID'
  )
    return null
  return {
    ...newCall(id, task, [], {}),
    headers: { [callHeader]: headers[callHeader] ?? null },
    replyTo: replyTo || null,
    ignoreResult: headers['ignore_result'] === true,
  }
}
