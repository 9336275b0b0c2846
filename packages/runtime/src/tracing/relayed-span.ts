import { z } from 'zod'

const attributes = z.record(
  z.string(),
  z
    .union([
      z.string(),
      z.number(),
      z.boolean(),
      z.array(z.string()),
      z.array(z.number()),
      z.array(z.boolean()),
    ])
    .optional()
    .catch(undefined),
)
/** Seconds and nanoseconds since 1970. */
const time = z.tuple([z.number(), z.number()])
const traceId = z.string().regex(/^[\da-f]{32}$/)
const spanId = z.string().regex(/^[\da-f]{16}$/)

/** A finished span on its way from a child process to the worker. Python writes the same in `runner/span_recorder.py`. */
export const relayedSpanSchema = z.object({
  name: z.string(),
  scope: z.string(),
  trace_id: traceId,
  span_id: spanId,
  parent_id: spanId.nullable(),
  /** The numbers of OpenTelemetry's `SpanKind` and `StatusCode`. */
  kind: z.int().min(0).max(4),
  status: z.object({ code: z.int().min(0).max(2), message: z.string() }),
  start: time,
  end: time,
  attributes,
  events: z.array(z.object({ name: z.string(), time, attributes })),
  links: z.array(z.object({ trace_id: traceId, span_id: spanId })),
})

export type RelayedSpan = z.input<typeof relayedSpanSchema>
