/** The headers that name a span across processes: `traceparent`, and `tracestate` if there is one (W3C Trace Context). */
export type TraceContext = Readonly<Record<string, string>>

/** The id to search for in a tracing backend. A trace that is not sampled has none, because nothing of it is stored. */
export const traceIdOf = (context: TraceContext | undefined): string | undefined =>
  context && /^[\da-f]{2}-([\da-f]{32})-[\da-f]{16}-[\da-f][13579bdf]/.exec(context['traceparent'] ?? '')?.[1]

/** The field of a log line or a view that names the trace, if there is one. */
export function traceFields(context: TraceContext | undefined): { readonly trace_id?: string } {
  const id = traceIdOf(context)
  return id === undefined ? {} : { trace_id: id }
}
