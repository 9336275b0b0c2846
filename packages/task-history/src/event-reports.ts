/** Reads Celery's task events, which are all that an unchanged Python worker reports. */
import { createSerializers, serializerNames } from '@celeriac/celery'
import { historyLimits, sendsHistoryHeader, toStorableText } from '@celeriac/contracts'
import { hideSecrets, type CallError, type CallReport, type Delivery } from '@celeriac/core'
import { celeryEventSchemas, isTaskEvent, type CeleryEventOf, type TaskEvent } from '@celeriac/queue'
import { maskKnownSecrets } from '@celeriac/runtime'
import type { EventSecrets } from './event-secrets.ts'
import { maskRepr } from './mask-repr.ts'
import type { DecodedHistory } from './recorder-buffer.ts'

const serializers = createSerializers({ accept: serializerNames })

/** A worker that sends records has applied sampling and redaction to them, which its events would bypass. */
export const hasRecordsInstead = ({ headers }: Delivery): boolean => Boolean(headers?.[sendsHistoryHeader])

/** Never throws: anyone may publish events, and parking the unreadable ones could flood the dead-letter queue. */
export function readEvents({ body, contentType }: Delivery, secrets: EventSecrets): DecodedHistory {
  const reports: CallReport[] = []
  let invalid = 0
  let events: readonly unknown[] = []
  try {
    events = [serializers.decode(body, contentType)].flat()
  } catch {
    invalid += 1
  }
  for (const given of events) {
    const type = (given as { readonly type?: unknown } | null)?.type
    if (typeof type !== 'string' || !Object.hasOwn(celeryEventSchemas, type)) continue
    const event = celeryEventSchemas[type as TaskEvent['type']].safeParse(given).data
    if (event === undefined) invalid += 1
    else if (isTaskEvent(event)) reports.push(toReport(event, secrets))
  }
  return { reports, unrecorded: [], invalid }
}

const toName = (text: string | null | undefined): string | undefined =>
  text ? toStorableText(text, historyLimits.name) : undefined

const maskText = (text: string): string => hideSecrets(maskKnownSecrets(text))

const toDisplay = (repr: string | null | undefined): string | undefined =>
  repr ? toStorableText(maskText(maskRepr(repr)), historyLimits.value) : undefined

const toInstant = (iso: string | null | undefined): number | undefined => Date.parse(iso ?? '') || undefined

function toReport(event: TaskEvent, secrets: EventSecrets): CallReport {
  const at = Math.round(event.timestamp * 1_000)
  const base = {
    taskId: toName(event.uuid) ?? '',
    source: 'event',
    at,
    worker: toName(event.hostname),
  } as const
  const mask = (text: string): string => maskText(secrets.mask(base.taskId, text))
  const masking = secrets.knows(base.taskId) ? 'masked' : undefined
  switch (event.type) {
    case 'task-sent':
      // The arguments are left out, because a caller does not know whether the task is sensitive.
      return { ...base, ...describeCall(event), worker: undefined, sentAt: at, queue: toName(event.queue) }
    case 'task-received': {
      const hasSecrets = secrets.remember(base.taskId, [event.args ?? '', event.kwargs ?? ''])
      const shown = { args: toDisplay(event.args), kwargs: toDisplay(event.kwargs) }
      return { ...base, ...describeCall(event), ...shown, secrets: hasSecrets ? 'found' : undefined }
    }
    case 'task-started':
      return { ...base, state: 'running', startedAt: at }
    case 'task-succeeded': {
      secrets.forget(base.taskId)
      const runtimeMs = typeof event.runtime === 'number' ? event.runtime * 1_000 : undefined
      return { ...base, state: 'succeeded', result: toDisplay(event.result), runtimeMs }
    }
    case 'task-retried':
      return { ...base, state: 'retrying', error: readError(event, mask), secrets: masking }
    case 'task-failed': {
      const error = readError(event, mask)
      secrets.forget(base.taskId)
      // This is the only event of a task that the worker does not know.
      return error?.type === 'NotRegistered' && error.traceback === null
        ? { ...base, state: 'failed', error, reason: 'unknown_task', name: toName(error.message) }
        : { ...base, state: 'failed', error, secrets: masking }
    }
    case 'task-rejected':
      return { ...base, state: event.requeue ? 'waiting' : 'rejected' }
    case 'task-revoked':
      secrets.forget(base.taskId)
      return {
        ...base,
        state: 'revoked',
        reason: event.expired ? 'expired' : event.terminated ? 'terminated' : undefined,
      }
  }
}

const describeCall = (event: CeleryEventOf<'task-sent' | 'task-received'>) => ({
  state: 'waiting' as const,
  attempt: Math.min(Math.max(Math.trunc(event.retries ?? 0), 0), 2 ** 31 - 1),
  name: toName(event.name),
  rootId: toName(event.root_id),
  parentId: toName(event.parent_id),
  eta: toInstant(event.eta),
  expiresAt: toInstant(event.expires),
})

/** Splits a repr such as `ValueError('no such user')`. A retry without an exception sends `None`. */
function readError(
  { exception, traceback }: CeleryEventOf<'task-failed' | 'task-retried'>,
  mask: (text: string) => string,
): CallError | undefined {
  if (!exception || exception === 'None') return undefined
  const [, type = 'Exception', inside = exception] = /^([\w.]+)\((.*)\)$/s.exec(exception) ?? []
  const [, single, double] = /^(?:'([^']*)'|"([^"]*)"),?$/.exec(inside) ?? []
  return {
    type: toStorableText(type, historyLimits.name),
    message: toStorableText(mask(single ?? double ?? inside), historyLimits.value),
    // The end of a Python traceback names the cause.
    traceback: traceback
      ? toStorableText(mask(traceback).slice(-historyLimits.traceback), historyLimits.traceback)
      : null,
  }
}
