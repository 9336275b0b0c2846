import { expect, test } from 'vitest'
import { readCollectorUrl } from '../src/tracing/start-tracing.ts'

const on = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318/' }

test.each([
  {},
  { OTEL_EXPORTER_OTLP_ENDPOINT: ' ' },
  { OTEL_SERVICE_NAME: 'mine', OTEL_TRACES_EXPORTER: 'otlp', OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' },
  { ...on, OTEL_SDK_DISABLED: 'TRUE' },
  { ...on, OTEL_TRACES_EXPORTER: 'none' },
])('traces are off with %o', (env) => {
  expect(readCollectorUrl(env)).toBeNull()
})

test('the variables for traces take precedence, and their endpoint is used as it is', () => {
  expect(readCollectorUrl(on)).toBe('http://collector:4318/v1/traces')
  const env = {
    ...on,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
    OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: 'http/protobuf',
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://other/spans',
  }
  expect(readCollectorUrl(env)).toBe('https://other/spans')
})

test.each([
  { OTEL_EXPORTER_OTLP_ENDPOINT: 'collector:4318' },
  { OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: 'http/json' },
  { OTEL_TRACES_EXPORTER: 'zipkin' },
  { OTEL_TRACES_SAMPLER: 'jaeger_remote' },
  { OTEL_TRACES_SAMPLER_ARG: '10%', OTEL_TRACES_SAMPLER: 'parentbased_traceidratio' },
])('%o is refused by its name', (env) => {
  expect(() => readCollectorUrl({ ...on, ...env })).toThrow(Object.keys(env)[0])
})
