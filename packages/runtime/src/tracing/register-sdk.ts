import { AsyncLocalStorage } from 'node:async_hooks'
import { context, propagation, ROOT_CONTEXT, trace } from '@opentelemetry/api'
import type { Context, ContextManager } from '@opentelemetry/api'
import { W3CTraceContextPropagator } from '@opentelemetry/core'
import { BasicTracerProvider, type ReadableSpan } from '@opentelemetry/sdk-trace-base'
import type { RelayedSpan } from './relayed-span.ts'

/** Makes the provider the global one, so that the spans of users' code and libraries join those of the platform. */
export function registerSdk(provider: BasicTracerProvider): void {
  context.setGlobalContextManager(createContextManager())
  propagation.setGlobalPropagator(new W3CTraceContextPropagator())
  trace.setGlobalTracerProvider(provider)
}

export function registerRelayingSdk(send: (span: RelayedSpan) => void): void {
  const relay = {
    onStart: () => undefined,
    onEnd: (span: ReadableSpan) => send(toRelayed(span)),
    forceFlush: () => Promise.resolve(),
    shutdown: () => Promise.resolve(),
  }
  registerSdk(new BasicTracerProvider({ spanProcessors: [relay] }))
}

const toRelayed = (span: ReadableSpan): RelayedSpan => ({
  name: span.name,
  scope: span.instrumentationScope.name,
  trace_id: span.spanContext().traceId,
  span_id: span.spanContext().spanId,
  parent_id: span.parentSpanContext?.spanId ?? null,
  kind: span.kind,
  status: { code: span.status.code, message: span.status.message ?? '' },
  start: span.startTime,
  end: span.endTime,
  attributes: span.attributes as RelayedSpan['attributes'],
  events: span.events.map(({ name, time, attributes = {} }) => ({
    name,
    time,
    attributes: attributes as RelayedSpan['attributes'],
  })),
  links: span.links.map((link) => ({ trace_id: link.context.traceId, span_id: link.context.spanId })),
})

function createContextManager(): ContextManager {
  const storage = new AsyncLocalStorage<Context>()
  const manager: ContextManager = {
    active: () => storage.getStore() ?? ROOT_CONTEXT,
    with: (active, work, self, ...args) => storage.run(active, () => work.apply(self as never, args)),
    bind<Target>(active: Context, target: Target): Target {
      if (typeof target !== 'function') return target
      return storage.run(active, () => AsyncLocalStorage.bind(target as () => unknown)) as Target
    },
    enable: () => manager,
    disable: () => manager,
  }
  return manager
}
