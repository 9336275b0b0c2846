import {
  materializeRequestSchema,
  type MaterializeReply,
  type MaterializeRequest,
} from '@celeriac/contracts/messages'
import type { Clock, JsonObject } from '@celeriac/core'
import type { LocalExecutor } from '@celeriac/executors'
import { newId, within } from '@celeriac/runtime'

/** A file server that hangs must not hold up all later views for ever. */
const timeLimitS = 3_600
const ignore = (): void => undefined

/**
 * Writes the files of views one at a time, in the spare Python process that previews use. Requests for the same view
 * share the work, which goes on after they have been answered.
 */
export function createMaterializeCommand(
  executor: Pick<LocalExecutor, 'run' | 'addSpareProcess'>,
  clock: Clock,
): (given: JsonObject) => Promise<MaterializeReply> {
  const open = new Map<string, Promise<MaterializeReply>>()
  let turn: Promise<unknown> = Promise.resolve()

  async function write({ uri, artifact_root: artifactRoot }: MaterializeRequest): Promise<MaterializeReply> {
    executor.addSpareProcess()
    const id = newId()
    const outcome = await executor.run(
      {
        attemptId: `materialize-${id}`,
        runId: id,
        operatorId: 'materialize',
        attempt: 1,
        algoName: 'materialize',
        params: {},
        inputs: {},
        outputPrefix: uri,
        artifactRoot,
        datasets: {},
        softTimeLimitS: timeLimitS,
        timeLimitS: timeLimitS + 5,
        materialize: uri,
      },
      { onStarted: ignore, onProgress: ignore, onLog: ignore },
    ).outcome
    if (outcome.status === 'succeeded') return { state: 'written' }
    if (outcome.status === 'revoked')
      return { state: 'failed', code: 'TASK_CANCELLED', message: outcome.reason }
    return { state: 'failed', code: outcome.failure.code, message: outcome.failure.message }
  }

  return async (given) => {
    const request = materializeRequestSchema.parse(given)
    const writing =
      open.get(request.uri) ?? turn.then(() => write(request)).finally(() => open.delete(request.uri))
    if (!open.has(request.uri)) turn = writing.catch(ignore)
    open.set(request.uri, writing)
    return (await within(request.wait_s * 1_000, writing, clock)) ?? { state: 'working' }
  }
}
