/**
 * A task's `onFailure` runs after the failure is stored and before the call is acknowledged, so a crash repeats it. It runs
 * in the worker's own process, because the handler's may be lost.
 */
import type { TaskCall, TaskFailure } from '@celeriac/celery'
import { errorTypeOf } from '@celeriac/runtime'
import { rebuildError, type ErrorFields } from '../../../durable/error-fields.ts'
import { journalKeyOf, JournalState } from '../../../durable/journal-records.ts'
import { Abandoned } from '../../delivery/patience.ts'
import { JobSignal } from '../../pool/job-signal.ts'
import { runAsCurrentTask } from '../app/current-task.ts'
import { StepRunner, type StepDeps } from './step-runner.ts'

const hookLimitS = 60

export interface FailedRun {
  readonly call: TaskCall
  readonly queue: string
  readonly failure: TaskFailure
  readonly fields?: ErrorFields | undefined
  readonly isSensitive: boolean
}

/** An error of the hook is only logged, because running it again could repeat its effects. @throws Abandoned */
export async function runFailureHook(
  { call, queue, failure, fields, isSensitive }: FailedRun,
  deps: StepDeps,
): Promise<void> {
  const { app, patience, tasks } = deps
  const task = tasks.find(call.task)
  const hook = task?.onFailure
  if (task === null || hook === undefined) return
  const [signal, ended] = [new JobSignal(), new AbortController()]
  const context = new StepRunner(deps, call, queue).createCallbackContext(call.task, call.id, signal)
  const journal = task.options.durable === true ? app.limits?.journal : undefined
  try {
    const { entries } = journal
      ? await patience.call(() => journal.read(journalKeyOf(call)))
      : { entries: [] }
    const run = async (): Promise<true> => {
      await hook(call, new JournalState(entries).input, rebuildError(failure, fields), context)
      return true
    }
    const limit = patience.pause(hookLimitS * 1_000, ended.signal)
    if (!patience.isAbandoned && (await Promise.race([runAsCurrentTask({ task, context }, run), limit])))
      return
    signal.abort(new DOMException('onFailure was ended', 'AbortError'))
    if (patience.isAbandoned) throw new Abandoned()
    context.logger.error(
      {},
      `onFailure has not ended in ${hookLimitS} seconds; let it call a task for long work`,
    )
  } catch (err) {
    if (err instanceof Abandoned) throw err
    context.logger.error(isSensitive ? { exc_type: errorTypeOf(err) } : { err }, 'onFailure failed')
  } finally {
    ended.abort()
  }
}
