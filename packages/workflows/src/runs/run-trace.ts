/** A run keeps the context of the span that submitted it. Every later span of the run is a child of that one. */
import type { FiringStart } from '@celeriac/core'
import { activeTracer, type Span } from '@celeriac/runtime'

/** A run of a backfill starts a trace of its own, linked to the request, or one trace would hold thousands of runs. */
export function startSubmitSpan(dagName: string, isBackfill: boolean): Span | undefined {
  const tracer = activeTracer()
  return tracer?.start(`submit/${dagName}`, isBackfill ? { parent: {}, links: [tracer.current()] } : {})
}

/** Starts a trace for the run of a firing. */
export function withTrace(start: FiringStart, scheduleName: string, runId: string): FiringStart {
  const tracer = activeTracer()
  if (tracer === null || start.kind !== 'run') return start
  const span = tracer.start(`schedule/${scheduleName}`, {
    parent: {},
    attributes: { 'celeriac.run_id': runId },
  })
  span.end()
  return { ...start, trace: span.context }
}
