import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { needs, useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { listenAsProduction } from '../../../packages/queue/test/testing/production-app.ts'
import { asPacked, root } from '../../support/processes.ts'

/** Resolves only if the program ends by itself, so it also proves that no handle stays open. */
const runNode = (args: string[], env: object) =>
  promisify(execFile)(process.execPath, args, { cwd: root, env: { ...env } })

async function runProgram(transport: 'RabbitMQ' | 'Redis', more = {}) {
  const [rabbit, redis] = [await useTestRabbit(), await useTestRedis()]
  onTestFinished(async () => void (await Promise.all([rabbit.close(), redis.close()])))
  const BROKER = transport === 'Redis' ? `${redis.url}?global_keyprefix=${redis.keyPrefix}` : rabbit.url
  return runNode([asPacked, 'test/e2e/tasks/embedding-program.js'], {
    BROKER,
    PREFIX: rabbit.topology.prefix,
    ...more,
  })
}

test.each(['RabbitMQ', 'Redis'] as const)(
  'a program runs its own tasks over %s, and then exits',
  async (transport) => {
    const { stdout, stderr } = await runProgram(transport)
    expect(JSON.parse(stdout)).toEqual({
      inline: 'main',
      thread: 'thread',
      process: 'child',
      afterRestart: 'main',
    })
    expect(stderr).toMatch(/"reason":"broken".*"task failed"/)
  },
)

test('a module that starts a worker whenever it is loaded is refused', async () => {
  needs('RabbitMQ', 'Redis')
  await expect(runProgram('Redis', { STARTS_IN_CHILDREN: '1' })).rejects.toThrow(
    'the task module calls app.worker() when it is loaded',
  )
})

test('the example of the testing guide passes, and connects to nothing', async () => {
  const production = await listenAsProduction()
  const { address } = production
  const env = { BROKER_URL: `amqp://${address}`, RESULTS_URL: `redis://${address}` }
  const { stdout } = await runNode(['--test', 'examples/testing-tasks/orders.test.js'], env)
  expect(stdout).toMatch(/pass 4\b/)
  expect(production.connections).toBe(0)
})
