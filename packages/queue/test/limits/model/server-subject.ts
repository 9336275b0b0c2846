import { setTimeout as delay } from 'node:timers/promises'
import { Celeriac, TaskError, TaskRevokedError } from '@celeriac/queue'
import { createTestDatabase, useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { Redis } from 'ioredis'
import { OwnRedis } from '../../../../../test/support/own-redis.ts'
import { createModelApp } from './model-app.mjs'
import type { Scenario } from './scenario.ts'
import { answerOf, type Report, type Session, type Subject } from './subject.ts'
import type { WorkerProcesses } from './worker-processes.ts'

export const serverKinds = ['Redis', 'RabbitMQ with Redis', 'RabbitMQ with PostgreSQL'] as const
export type ServerKind = (typeof serverKinds)[number]
type Defer = (cleanUp: () => Promise<unknown>) => void

const patienceMs = Number(process.env['MODEL_PATIENCE'] ?? 60) * 1_000
const shortLease = 2

async function openServers(kind: ServerKind, defer: Defer) {
  const openRedis = async () => {
    const redis = await useTestRedis()
    defer(() => redis.close())
    return redis
  }
  if (kind === 'Redis') {
    const { url, keyPrefix } = await openRedis()
    const broker = `${url}?global_keyprefix=${keyPrefix}`
    return { options: { broker, backend: broker }, queue: 'celery' }
  }
  const rabbit = await useTestRabbit()
  const { prefix } = rabbit.topology
  const queue = `${prefix}celery`
  defer(() => rabbit.remove({ queues: [queue], exchanges: [queue] }).then(() => rabbit.close()))
  const broker = {
    broker: rabbit.url,
    prefix,
    queues: [{ name: queue, maxPriority: 9 }],
    delayQueueType: 'classic',
  }
  if (kind === 'RabbitMQ with PostgreSQL') {
    const database = await createTestDatabase()
    defer(() => database.drop())
    return { options: { ...broker, backend: database.url }, queue }
  }
  // Results are kept on another server, so that a wipe hits only the limits.
  const [{ url, keyPrefix }, store] = [await openRedis(), await OwnRedis.start()]
  defer(() => store.kill())
  const limitStore = `redis://127.0.0.1:${store.port}`
  return { options: { ...broker, backend: url, keyPrefix, limitStore }, queue, limitStore }
}

async function openSession(
  kind: ServerKind,
  processes: WorkerProcesses,
  scenario: Scenario,
  report: (report: Report) => void,
  defer: Defer,
) {
  const { tasks, slots, steps, hasSchedule } = scenario
  const servers = await openServers(kind, defer)
  // Without kills, a lease outlasts the test's patience: nothing may depend on its end.
  const isRough = steps.some((step) => step.do === 'kill' || step.do === 'wipe')
  const options = { ...servers.options, history: false, limitLease: isRough ? shortLease : 600 }
  const brokerLeaseMs = isRough && kind === 'Redis' ? shortLease * 1_000 : undefined
  const { app, call } = createModelApp({ options, tasks, worker: 'caller', report })
  defer(() => app.stop())
  const stranger = new Celeriac(options)
  defer(() => stranger.stop())
  await app.start()
  await stranger.start()
  const { limits } = await app.forWorker()
  const fleet = processes.openFleet(report)
  defer(() => fleet.close())
  return {
    app,
    patienceMs,
    isPunctual: false,
    now: Date.now,
    pass: (ms) => delay(ms),
    call: (message, isUndeclared) => call(message, isUndeclared ? stranger : undefined),
    watch(id, result) {
      const onError = (error: unknown): void => {
        if (error instanceof TaskError)
          report(answerOf(id, error instanceof TaskRevokedError ? 'REVOKED' : 'FAILURE', error))
      }
      result.get().then((value) => report(answerOf(id, 'SUCCESS', value)), onError)
    },
    command: fleet.command,
    // `app.queue(name).counts()` gives the same number, but waits a second for the workers.
    countLimited: () => limits.countWaiting(servers.queue),
    async hearFrom(workers) {
      for (let left = workers; left.length > 0;) {
        const answered = await app.control.ping({ destination: left })
        left = left.filter((name) => !answered.includes(name))
      }
    },
    start: (worker) => fleet.start(worker, { options, tasks, hasSchedule, slots, brokerLeaseMs }),
    end: fleet.end,
    async wipe() {
      const client = new Redis(servers.limitStore)
      await client.flushall().finally(() => client.disconnect())
    },
  } satisfies Omit<Session, 'close'>
}

export const onServers = (kind: ServerKind, processes: WorkerProcesses): Subject => ({
  name: kind,
  abilities: () => ({
    broker: kind === 'Redis' ? 'Redis' : 'RabbitMQ',
    hasWorkers: true,
    canWipe: kind === 'RabbitMQ with Redis',
  }),
  async open(scenario, report) {
    const cleanUps: (() => Promise<unknown>)[] = []
    const close = async (): Promise<void> => {
      for (const cleanUp of cleanUps.splice(0).toReversed()) await cleanUp()
    }
    try {
      return {
        ...(await openSession(kind, processes, scenario, report, (cleanUp) => cleanUps.push(cleanUp))),
        close,
      }
    } catch (error) {
      await close()
      throw error
    }
  },
})
