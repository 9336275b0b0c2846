import { AppError } from '@celeriac/core'
import type { Logger } from '../logger.ts'
import type { RelayedSpan } from './relayed-span.ts'
import { activeTracer } from './tracer.ts'

export interface Tracing {
  /** Sends the last spans. Resolves with false if the collector has not taken them in time. */
  stop(): Promise<boolean>
}

type Environment = Readonly<Record<string, string | undefined>>

/** Like the SDK that it feeds, this belongs to the whole process. */
let exportRelayed: ((span: unknown) => void) | null = null

/**
 * Registers an SDK that exports to the collector of the OTEL_ variables. It loads nothing and returns null if they name
 * none, or if the process was started with an SDK of its own. @throws AppError CONFIG_INVALID
 */
export async function startTracing(
  service: string,
  version: string,
  env: Environment,
  logger: Logger,
): Promise<Tracing | null> {
  const url = activeTracer() === null ? readCollectorUrl(env) : null
  if (url === null) return null
  const { exportSpans } = await import('./export-spans.ts')
  const exporting = exportSpans({ url, service, version, logger })
  exportRelayed = exporting.exportRelayed
  logger.info({ collector: new URL(url).origin }, 'traces are exported')
  return exporting
}

/**
 * Child processes hand their spans to the worker instead of exporting them. They are killed without notice, so they could
 * only flush at the end of every task, and a slow collector would then slow the work.
 */
export const acceptsRelayedSpans = (): boolean => exportRelayed !== null

/** Exports a span of a child process. One that is malformed is dropped. */
export const relaySpan = (span: unknown): void => exportRelayed?.(span)

/** Registers the SDK of a child process or thread, which passes each finished span to `send`. */
export async function startChildTracing(send: (span: RelayedSpan) => void): Promise<void> {
  if (activeTracer() === null) (await import('./register-sdk.ts')).registerRelayingSdk(send)
}

const samplers = ['always_on', 'always_off', 'traceidratio'].flatMap((name) => [name, `parentbased_${name}`])

/** The SDK would replace each value that is refused here by a default, and tell nobody. @throws AppError CONFIG_INVALID */
export function readCollectorUrl(env: Environment): string | null {
  const read = (name: string): string | undefined => env[name]?.trim() || undefined
  const otlpName = (setting: string): string => {
    const specific = `OTEL_EXPORTER_OTLP_TRACES_${setting}`
    return read(specific) === undefined ? `OTEL_EXPORTER_OTLP_${setting}` : specific
  }
  const requireOneOf = (name: string, supported: readonly string[], hint = ''): void => {
    const value = read(name)
    if (value !== undefined && !supported.includes(value))
      throw invalid(`${name} is ${value}, which is not supported`, `use ${supported.join(' or ')}${hint}`)
  }
  const endpointName = otlpName('ENDPOINT')
  const endpoint = read(endpointName)
  const isOff = read('OTEL_SDK_DISABLED')?.toLowerCase() === 'true' || read('OTEL_TRACES_EXPORTER') === 'none'
  if (endpoint === undefined || isOff) return null
  if (!/^https?:\/\//.test(endpoint) || !URL.canParse(endpoint))
    throw invalid(
      `${endpointName} is not an http:// or https:// URL`,
      'use a URL such as http://collector:4318',
    )
  requireOneOf('OTEL_TRACES_EXPORTER', ['otlp', 'none'])
  requireOneOf(otlpName('PROTOCOL'), ['http/protobuf'], " with the collector's HTTP port, usually 4318")
  requireOneOf('OTEL_TRACES_SAMPLER', samplers)
  const ratio = Number(read('OTEL_TRACES_SAMPLER_ARG') ?? 1)
  if (read('OTEL_TRACES_SAMPLER')?.endsWith('ratio') === true && !(ratio >= 0 && ratio <= 1))
    throw invalid('OTEL_TRACES_SAMPLER_ARG is not a ratio', 'use a number from 0 to 1')
  return endpointName.includes('_TRACES_') ? endpoint : `${endpoint.replace(/\/$/, '')}/v1/traces`
}

const invalid = (problem: string, remedy: string): AppError =>
  new AppError('CONFIG_INVALID', problem, {
    details: { next: `${remedy}, or turn traces off with OTEL_SDK_DISABLED=true` },
  })
