import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { pipeline } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { connectTo, declareQueues, receive, to, useRedisBroker } from './redis-fixture.ts'

/** Returns the host and port. */
async function listen(onConnection: (socket: Socket) => void): Promise<string> {
  const server = createServer({ noDelay: true }, (socket) => onConnection(socket.on('error', () => {})))
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

function watchCommands(socket: Socket, onCommand: (name: string) => void): void {
  let unread = ''
  socket.on('data', (chunk) => {
    const text = (unread += chunk.toString())
    for (const match of text.matchAll(/\*\d+\r\n\$\d+\r\n(\w+)\r\n/g)) {
      unread = text.slice(match.index + match[0].length)
      onCommand(String(match[1]).toLowerCase())
    }
  })
}

// The refusals are quoted in dragonflydb/dragonfly#3245 and django/channels_redis#379.
const undeclaredKey =
  'ERR Error running script (call to 5c4d62f4): @user_script:2: script tried accessing undeclared key, key: k'
const noKeys = 'ERR Lua scripts without any input keys are not supported.'

test.each([
  ['Dragonfly', 'cluster_enabled:0', undeclaredKey],
  ['ElastiCache Serverless', 'cluster_enabled:1', noKeys],
  ['ElastiCache Serverless', 'redis_version:7.1', noKeys],
])('%s is refused by name when its INFO says %s', async (product, info, refusal) => {
  const replies: Record<string, string> = { info: `$${info.length}\r\n${info}`, evalsha: `-${refusal}` }
  const host = await listen((socket) =>
    watchCommands(socket, (name) => socket.write(`${replies[name] ?? '+OK'}\r\n`)),
  )
  await expect(connectTo(`redis://${host}`)).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
    message: expect.stringContaining(product),
  })
})

test('an idle worker runs 8 or 9 scripts in each simulated second, however many queues it has', async () => {
  const direct = await useRedisBroker()
  await direct.broker.stop()
  const url = new URL(direct.url)
  const target = { host: url.hostname, port: Number(url.port || 6379), noDelay: true }
  let scripts = 0
  url.host = await listen((socket) => {
    watchCommands(socket, (name) => (scripts += Number(name === 'evalsha')))
    pipeline(socket, connect(target), socket, () => {})
  })
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  try {
    const broker = await connectTo(url.href)
    await declareQueues(broker, 'jobs', 'mail', 'reports', 'unread')
    for (const queue of ['jobs', 'mail', 'reports']) await receive(broker, queue)
    const countScripts = async (seconds: number): Promise<number> => {
      const [before, steps] = [scripts, seconds * 20]
      for (let step = 0; step < steps; step++) {
        vi.advanceTimersByTime(50)
        await setImmediate()
        // This script shares the connection, so its reply comes after those of the step.
        await broker.publish([to('unread', '')])
      }
      return scripts - before - steps
    }
    await countScripts(2)
    const count = await countScripts(10)
    expect(count).toBeGreaterThanOrEqual(80)
    expect(count).toBeLessThanOrEqual(90)
  } finally {
    vi.useRealTimers()
  }
})
