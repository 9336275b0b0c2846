import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { expect, onTestFinished } from 'vitest'
import { Celeriac, type CeleriacOptions } from '../../src/index.ts'
import { createTestQueue, type TestQueueOptions } from '../../src/testing/index.ts'

/** Stands for the production servers. It counts connections and closes them. */
export async function listenAsProduction() {
  const production = { connections: 0, address: '' }
  const server = createServer((socket) => {
    production.connections += 1
    socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  production.address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return production
}

export const start = new Date('2030-01-01T00:00:00Z')

/** An application with server URLs, under test. The test fails if anything connects to them. */
export async function testedApp(options: Partial<CeleriacOptions> = {}, testOptions: TestQueueOptions = {}) {
  const production = await listenAsProduction()
  const { address } = production
  const app = new Celeriac({
    broker: `amqp://${address}`,
    backend: `postgres://user@${address}/results`,
    limitStore: `redis://${address}`,
    outbox: `postgres://user@${address}/shop`,
    ...options,
  })
  const queue = await createTestQueue(app, { now: start, ...testOptions })
  onTestFinished(async () => {
    await queue.stop()
    expect(production.connections).toBe(0)
  })
  const elapsed = (at = queue.now): number => (at.getTime() - start.getTime()) / 1_000
  return { app, queue, elapsed }
}
