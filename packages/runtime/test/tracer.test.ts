import { context, propagation, trace } from '@opentelemetry/api'
import { expect, onTestFinished, test } from 'vitest'
import { registerRelayingSdk } from '../src/tracing/register-sdk.ts'
import { activeTracer } from '../src/tracing/tracer.ts'

test("the tracer shares its SDK and its active span with OpenTelemetry's public API", () => {
  expect(activeTracer()).toBeNull()
  const spans = []
  registerRelayingSdk((span) => spans.push(span))
  onTestFinished(() => [context, propagation, trace].forEach((api) => api.disable()))
  const ours = activeTracer().start('ours', {})
  ours.run(() => trace.getTracer('user').startSpan('theirs').end())
  ours.end()
  expect(spans).toMatchObject([{ name: 'theirs', parent_id: spans[1].span_id }, { name: 'ours' }])
})
