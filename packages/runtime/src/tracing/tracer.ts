/**
 * Spans for whichever OpenTelemetry SDK is registered in this process: the one of `startTracing`, or a program's own.
 * This file imports only types. It reads the registry that all copies of `@opentelemetry/api` share, so a process without
 * an SDK loads nothing, and a bundled caller needs no particular copy of the API.
 */
import type { Instant, TraceContext } from '@celeriac/core'
import type * as otel from '@opentelemetry/api'

interface Registry {
  readonly trace: otel.TracerProvider
  readonly context: otel.ContextManager
  readonly propagation: otel.TextMapPropagator
}

const registryKey = Symbol.for('opentelemetry.js.api.1')
const spanKey = Symbol.for('OpenTelemetry Context Key SPAN')

/** The tracer of this process, or null while no SDK is registered. */
export function activeTracer(): Tracer | null {
  const registry = (globalThis as { [registryKey]?: Partial<Registry> })[registryKey]
  if (registry?.trace === undefined || !registry.context || !registry.propagation) return null
  return new Tracer(registry as Registry)
}

type Headers = Readonly<Record<string, unknown>>

/** In the order of OpenTelemetry's `SpanKind`. */
const kinds = ['internal', 'server', 'client', 'producer', 'consumer'] as const
const errorStatus = 2

export interface SpanOptions {
  readonly kind?: (typeof kinds)[number]
  /** Headers that may name the parent. If they do not, the span starts a trace. @default the active span */
  readonly parent?: Headers
  readonly links?: readonly TraceContext[]
  /** Names, ids and counts only. Arguments, rows and error messages may hold secrets. */
  readonly attributes?: otel.Attributes
  readonly startedAt?: Instant
}

export interface SpanEnd {
  /** The code or class of the failure. */
  readonly error?: string | undefined
  readonly attributes?: otel.Attributes
  readonly at?: Instant
}

export interface Span {
  /** Headers that make this span the parent of another. */
  readonly context: TraceContext
  /** Runs a function with this span as the active one. */
  run<Result>(work: () => Result): Result
  end(end?: SpanEnd): void
}

export class Tracer {
  readonly #registry: Registry

  constructor(registry: Registry) {
    this.#registry = registry
  }

  start(
    name: string,
    { kind = 'internal', parent, links = [], attributes = {}, startedAt }: SpanOptions,
  ): Span {
    const { trace, context } = this.#registry
    const outer = parent === undefined ? context.active() : this.#extract(parent)
    const options: otel.SpanOptions = {
      kind: kinds.indexOf(kind),
      attributes,
      links: links.flatMap((link) => {
        const linked = this.#extract(link).getValue(spanKey) as otel.Span | undefined
        return linked === undefined ? [] : { context: linked.spanContext() }
      }),
      ...(startedAt !== undefined && { startTime: new Date(startedAt) }),
    }
    const span = trace.getTracer('celeriac').startSpan(name, options, outer)
    const inner = outer.setValue(spanKey, span)
    return {
      context: this.#inject(inner),
      run: (work) => context.with(inner, work),
      end({ error, attributes: more = {}, at } = {}) {
        span.setAttributes(more)
        if (error !== undefined) span.setAttribute('error.type', error).setStatus({ code: errorStatus })
        span.end(at === undefined ? undefined : new Date(at))
      },
    }
  }

  /** The context of the active span. It is empty if there is none. */
  current(): TraceContext {
    return this.#inject(this.#registry.context.active())
  }

  /** Runs a function under a span of another process. */
  resume<Result>(parent: Headers, work: () => Result): Result {
    return this.#registry.context.with(this.#extract(parent), work)
  }

  #extract(headers: Headers): otel.Context {
    return this.#registry.propagation.extract(emptyContext, headers, headerGetter)
  }

  #inject(context: otel.Context): TraceContext {
    const headers: Record<string, string> = {}
    this.#registry.propagation.inject(context, headers, {
      set: (_, name, value) => void (headers[name] = value),
    })
    return headers
  }
}

const headerGetter: otel.TextMapGetter<Headers> = {
  keys: (headers) => Object.keys(headers),
  get(headers, name) {
    const value = headers[name]
    return typeof value === 'string' ? value : undefined
  },
}

const contextOf = (values: Readonly<Record<symbol, unknown>>): otel.Context => ({
  getValue: (key) => values[key],
  setValue: (key, value) => contextOf({ ...values, [key]: value }),
  deleteValue: (key) => contextOf({ ...values, [key]: undefined }),
})

/** Headers are read into this and not into the active context, which may be left over from other work. */
const emptyContext = contextOf({})
