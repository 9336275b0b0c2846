/** Spans of Celery messages, with the names and attributes of `opentelemetry-instrumentation-celery`. */
import { isAppError, type Delivery, type OutgoingMessage } from '@celeriac/core'
import type { Span, SpanOptions, Tracer } from './tracer.ts'

/** Starts the span of a publication, and writes its context into the headers of the message. */
export function startPublishSpan(tracer: Tracer, message: OutgoingMessage, options: SpanOptions = {}): Span {
  const span = startTaskSpan(tracer, 'apply_async', message, { kind: 'producer', ...options })
  Object.assign(message.headers ?? {}, span.context)
  return span
}

/** Starts the span of a task on a worker, as a child of the span that published it. */
export const startRunSpan = (
  tracer: Tracer,
  delivery: Delivery,
  attributes: SpanOptions['attributes'],
): Span =>
  startTaskSpan(tracer, 'run', delivery, {
    kind: 'consumer',
    parent: delivery.headers ?? {},
    attributes: { ...attributes },
  })

/** Gives each message a span that lasts until `publish` has settled. */
export async function tracePublishing<Result>(
  tracer: Tracer,
  messages: readonly OutgoingMessage[],
  publish: () => Promise<Result>,
): Promise<Result> {
  const spans = messages.map((message) => startPublishSpan(tracer, message))
  let error: string | undefined
  try {
    return await publish()
  } catch (thrown) {
    error = errorTypeOf(thrown)
    throw thrown
  } finally {
    for (const span of spans) span.end({ error })
  }
}

export const errorTypeOf = (thrown: unknown): string =>
  isAppError(thrown) ? thrown.code : thrown instanceof Error ? thrown.name : 'Error'

function startTaskSpan(
  tracer: Tracer,
  action: 'apply_async' | 'run',
  { headers = {}, routingKey }: Pick<OutgoingMessage, 'headers' | 'routingKey'>,
  options: SpanOptions,
): Span {
  const { task, id, retries } = headers
  const name = typeof task === 'string' ? task : 'unknown'
  const attributes = {
    'celery.action': action,
    'celery.task_name': name,
    'celery.retries': typeof retries === 'number' && retries > 0 ? retries : undefined,
    'messaging.message.id': typeof id === 'string' ? id : undefined,
    'messaging.destination': routingKey,
    ...options.attributes,
  }
  return tracer.start(`${action}/${name}`, { ...options, attributes })
}
