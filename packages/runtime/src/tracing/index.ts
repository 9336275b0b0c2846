export type { RelayedSpan } from './relayed-span.ts'
export {
  acceptsRelayedSpans,
  relaySpan,
  startChildTracing,
  startTracing,
  type Tracing,
} from './start-tracing.ts'
export * from './task-spans.ts'
export { activeTracer, type Span, type Tracer } from './tracer.ts'
