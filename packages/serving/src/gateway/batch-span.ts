import { traceIdOf, type OutgoingMessage } from '@celeriac/core'
import { activeTracer, startPublishSpan } from '@celeriac/runtime'
import type { Batch } from './call-lane.ts'

/** A message of several requests can have one parent only. It joins the first sampled trace, and links to the others. */
export function recordBatchSpan(message: OutgoingMessage, { calls, rows }: Batch): void {
  const tracer = activeTracer()
  if (tracer === null) return
  const sampled = calls.flatMap(({ trace }) => (trace && traceIdOf(trace) !== undefined ? [trace] : []))
  const [parent = calls[0]?.trace ?? {}, ...links] = sampled
  const attributes = { 'celeriac.requests': calls.length, 'celeriac.rows': rows }
  startPublishSpan(tracer, message, { parent, links, attributes }).end()
}
