import { encodeJson } from '@celeriac/celery'
import { AppError, type Broker, type StoredFailure } from '@celeriac/core'
import { z } from 'zod'
import type { AsyncResult } from '../app/async-result.ts'
import type { Connections } from '../app/connections.ts'
import type { HistoryPolicies } from '../history/history-options.ts'
import type { AppJournal } from '../journal/app-journal.ts'
import type { FailedCall, FailureFilter, FailureRetryOptions } from './failed-call.ts'
import { readInput } from './failure-input.ts'
import { FailureList } from './failure-list.ts'
import { toError } from './failure-views.ts'
import { requireRetried } from './retry/retry-outcomes.ts'
import { readRecord } from './stored-failure.ts'

const name = z.string().min(1)
const filterSchema = z
  .strictObject({ task: name, queue: name, tag: name, since: z.date(), oldestFirst: z.boolean() })
  .partial()
const retrySchema = z
  .strictObject({
    args: z.array(z.unknown()),
    kwargs: z.record(z.string(), z.unknown()),
    queue: name,
    detach: z.boolean(),
  })
  .partial()

/** A misspelt filter would otherwise select every failure for a retry. */
function check(schema: z.ZodType, given: unknown, method: string): void {
  const problems = schema
    .safeParse(given)
    .error?.issues.map(({ path, message }) => ({ path: path.join('.'), message }))
  if (problems !== undefined)
    throw new AppError('CONFIG_INVALID', `the options of ${method} are invalid: ${problems[0]?.message}`, {
      details: { problems },
    })
}

/** Implements `app.failures()`. */
export async function* listFailedCalls(
  filter: FailureFilter,
  connections: Connections,
  journal: AppJournal,
  resultOf: (id: string) => AsyncResult,
  policies: HistoryPolicies,
): AsyncGenerator<FailedCall, void> {
  check(filterSchema, filter, 'failures()')
  const { clock, logger, options, backend } = connections
  const { codec } = await connections.encoding.get()
  const broker = async (): Promise<Broker> => {
    // The reply queue of rpc:// must exist before the task can answer.
    await connections.startedBackend.get()
    return connections.connectBroker()
  }
  let hasWarned = false
  const failures = new FailureList({
    journal,
    clock,
    logger,
    prefix: options.prefix ?? '',
    signer: codec.signer,
    replyTo: backend.replyTo,
    broker,
    now: () => connections.revocations.now(),
    onOutOfOrder(id, text) {
      if (hasWarned) return
      hasWarned = true
      const advice = `${text}, as app.failures({ oldestFirst: true }) lists them`
      if (options.logger === undefined) process.emitWarning(`the call ${id}: ${advice}`, 'CeleriacWarning')
      else logger.warn({ task_id: id }, advice)
    },
  })
  const retry = async (failure: StoredFailure, given: FailureRetryOptions = {}): Promise<AsyncResult> => {
    check(retrySchema, given, 'retry()')
    const { args, kwargs, queue, detach = false } = given
    const texts = { args_json: args && encodeJson(args), kwargs_json: kwargs && encodeJson(kwargs) }
    const outcome = await failures.retry(failure, { ...texts, queue, detach, from_repr: false })
    return resultOf(requireRetried(outcome).retried_as ?? '')
  }
  for await (const failure of failures[filter.oldestFirst === true ? 'listOldestFirst' : 'list']({
    name: filter.task,
    queue: filter.queue,
    tag: filter.tag,
    since: filter.since?.toISOString(),
  })) {
    const record = readRecord(failure)
    yield {
      id: record.id,
      task: record.name,
      queue: record.queue ?? null,
      failedAt: new Date(record.at),
      retries: record.retries,
      args: record.args ?? null,
      kwargs: record.kwargs ?? null,
      input: readInput(record, policies, codec),
      tags: record.tags ?? [],
      error: { ...toError(record), traceback: record.traceback ?? null },
      retry: (given) => retry(failure, given),
    }
  }
}
