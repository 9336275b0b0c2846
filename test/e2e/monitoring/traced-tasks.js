// Tasks for `traces.slow.ts`.
import { createRequire } from 'node:module'
import { Celeriac } from 'celeriac'
import { z } from 'zod'

const { CELERIAC_AMQP_URL: broker = '', CELERIAC_REDIS_URL: backend = '' } = process.env
const { CELERIAC_QUEUE_PREFIX: prefix = '', TRACED_KEY_PREFIX: keyPrefix = '' } = process.env

export const app = new Celeriac({ broker, backend, prefix, keyPrefix })

const anything = z.tuple([]).rest(z.unknown())

const leaf = app.task('leaf', anything, () => 1)

async function withOwnSpan() {
  const { trace } = await import('@opentelemetry/api')
  trace.getTracer('mine').startSpan('own').end()
  await leaf.delay()
}

for (const isolation of /** @type {const} */ (['inline', 'thread', 'process']))
  app.task(isolation, anything, withOwnSpan, { isolation })

app.task('flaky', anything, (args, context) => {
  if (context.request.retries === 0) context.retry({ countdown: 0 })
  throw new RangeError(`cannot use ${String(args.at(-1))}`)
})

// prom-client imports the API of OpenTelemetry, which does nothing without an SDK.
app.task('loaded', anything, (_, { request }) => ({
  modules: Object.keys(createRequire(import.meta.url).cache).filter((path) =>
    /@opentelemetry.(?!api.build)/.test(path),
  ),
  headers: request.headers,
}))
