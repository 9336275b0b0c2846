import { defaultRetryPolicy } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { testAmqpUrl } from '@celeriac/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { parseBrokerUrl } from '../src/amqp/broker-url.ts'
import { ConnectionLoop } from '../src/amqp/connection-loop.ts'
import { StateCell } from '../src/state-cell.ts'

/** Makes a connection whose declarations take so long by a clock that the test moves. */
function busyLoop(busyMs: number, heartbeatS = 0, onOpen = () => {}) {
  const url = testAmqpUrl()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  const loop = new ConnectionLoop({
    nextAddress: () => parseBrokerUrl(url, heartbeatS),
    name: 'busy',
    connectTimeoutMs: 10_000,
    backoff: defaultRetryPolicy,
    logger: silentLogger(),
    state: new StateCell(),
    async prepare(session) {
      vi.advanceTimersByTime(busyMs)
      await session.openChannel()
    },
    onOpen,
    onBlocked: () => {},
  })
  onTestFinished(() => {
    vi.useRealTimers()
    return loop.stop(1_000)
  })
  return loop
}

test('a start outlasts the connect timeout while a broker that has let it in is busy', async () => {
  await expect(busyLoop(100_000).start()).resolves.toBeUndefined()
})

test('a broker that lets it in and then never answers still ends the start', async () => {
  await expect(busyLoop(121_000).start()).rejects.toMatchObject({ code: 'BROKER_UNAVAILABLE' })
})

test('a reconnect outlasts the connect timeout too, instead of declaring everything again and again', async () => {
  let onOpen = (): void => {}
  const loop = busyLoop(11_000, 60, () => onOpen())
  await loop.start()
  const reopened = new Promise<void>((resolve) => (onOpen = resolve))
  loop.session?.abort()
  await reopened
  expect(loop.session).not.toBeNull()
})

test('a connection that is lost while a channel of its declarations closes is replaced', async () => {
  const url = testAmqpUrl()
  let connections = 0
  const loop = new ConnectionLoop({
    nextAddress: () => parseBrokerUrl(url, 0),
    name: 'cut',
    connectTimeoutMs: 60_000,
    backoff: { ...defaultRetryPolicy, backoffMs: 1 },
    logger: silentLogger(),
    state: new StateCell(),
    async prepare(session) {
      await session.onChannel(async (channel) => {
        if (++connections > 1) return
        const close = channel.close.bind(channel)
        channel.close = () => {
          const closing = close()
          session.abort()
          return closing
        }
      })
      await session.openChannel()
    },
    onOpen: () => {},
    onBlocked: () => {},
  })
  onTestFinished(() => loop.stop(1_000))
  await loop.start()
  expect(connections).toBe(2)
})
