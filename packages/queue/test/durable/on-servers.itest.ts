import { expect, it, onTestFinished } from 'vitest'
import { Celeriac, describeDurableCall } from '../../dist/index.js'
import { eventKeyOf } from '../../dist/durable/events.js'
import { openServers } from '../revocation/deployments.ts'
import { declareTasks } from './pool-tasks.mjs'

it.each([
  ['Redis', 'process'],
  ['RabbitMQ with PostgreSQL', 'thread'],
  ['RabbitMQ with Redis', 'inline'],
] as const)('a durable call outlives its worker on %s, with isolation %s', async (kind, isolation) => {
  const app = declareTasks(
    new Celeriac({ ...(await openServers(kind)), delayQueueType: 'classic' }),
    isolation,
  )
  onTestFinished(() => app.stop())
  // Children would inherit the test runner's condition, and load the sources.
  const inherited = process.execArgv.splice(0)
  onTestFinished(() => void process.execArgv.push(...inherited))
  const startWorker = () => app.worker({ concurrency: 1, module: new URL('pool-tasks.mjs', import.meta.url) })
  const first = await startWorker()
  const result = await app.sendTask('flow')
  const { limits } = await app.forWorker()
  await expect
    .poll(() => describeDurableCall(limits.journal, result.id))
    .toMatchObject({ state: 'waiting', steps: [{}, {}, {}, { name: 'go', dueAt: null }] })
  await first.stop()
  await app.emit('go', new Date(5))
  await startWorker()
  expect(await result.get()).toEqual([0, new Date(5)])
  await app.sendTask('crash', ['lost'])
  await expect
    .poll(async () => (await limits.journal.read(eventKeyOf('lost'))).entries[0]?.value)
    .toContain(isolation === 'inline' ? 'Exception' : 'WorkerLostError')
})
