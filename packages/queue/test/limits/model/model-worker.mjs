// A worker process of server-subject.ts. It runs one worker after another, each with a new application, until it is killed.
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { buildTopology, createAmqpBroker, createRedisBroker } from '@celeriac/broker'
import { createLogger } from '@celeriac/runtime'
import { createModelApp } from './model-app.mjs'

const report = (message) => process.connected && process.send(message)
const destination = { write: (line) => report({ event: 'log', line }) }
const logger = createLogger({ service: 'worker', level: 'warn', destination })
const delays = monitorEventLoopDelay({ resolution: 50 })
let current

// The model lets a call lose its place only if a stopping worker was seen to send it to the end of its queue.
const unstarted = createAmqpBroker({
  url: 'amqp://unused.invalid',
  topology: buildTopology({}),
  name: '-',
  logger,
})
const rabbit = Object.getPrototypeOf(unstarted)
const { publish } = rabbit
rabbit.publish = function (messages, ...rest) {
  for (const { exchange, headers, body } of current?.isEnding ? messages : [])
    if (exchange === '' && headers?.retries === 0 && headers.task !== 'tick')
      report({ event: 'returned', id: JSON.parse(Buffer.from(body))[0][1] })
  return publish.call(this, messages, ...rest)
}

async function start({ options, tasks, hasSchedule, worker: name, slots, brokerLeaseMs }) {
  // A URL has no setting for the 30 seconds after which Redis returns the deliveries of a dead worker.
  const broker =
    brokerLeaseMs &&
    createRedisBroker({
      url: options.broker,
      topology: buildTopology({}),
      name,
      logger,
      leaseMs: brokerLeaseMs,
    })
  await broker?.start()
  const own = { ...options, logger, ...(broker && { broker }) }
  current = { broker, ...createModelApp({ options: own, tasks, hasSchedule, worker: name, report }) }
  current.worker = await current.app.worker({
    name,
    concurrency: slots,
    prefetchMultiplier: 2,
    drainTimeout: 600,
  })
  if (options.limitLease < 10) delays.enable()
}

async function end(how) {
  current.isEnding = true
  await current.worker[how]()
  delays.disable()
  await current.app.stop()
  await current.broker?.stop()
}

process.on('message', (order) => {
  if (order.token !== undefined) return current.command(order)
  void (order.do === 'start' ? start(order) : end(order.do)).then(() => report({ event: 'done' }))
})
process.once('disconnect', () => process.exit(1))

setInterval(() => {
  if (delays.max > 8e8) report({ event: 'stalled', ms: Math.round(delays.max / 1e6) })
  delays.reset()
}, 100)
