import { defaultRetryPolicy } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { parseBrokerUrl } from '../src/amqp/broker-url.ts'
import { ConnectionLoop } from '../src/amqp/connection-loop.ts'
import { StateCell } from '../src/state-cell.ts'

/** Starts a connection whose declarations take so long by a clock that the test moves. */
function startBusyFor(busyMs: number) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  const loop = new ConnectionLoop({
    nextAddress: () => parseBrokerUrl(process.env['TEST_AMQP_URL']!, 0),
    name: 'busy',
    connectTimeoutMs: 10_000,
    backoff: defaultRetryPolicy,
    logger: silentLogger(),
    state: new StateCell(),
    async prepare(session) {
      vi.advanceTimersByTime(busyMs)
      await session.openChannel()
    },
    onOpen: () => {},
    onBlocked: () => {},
  })
  onTestFinished(() => {
    vi.useRealTimers()
    return loop.stop(1_000)
  })
  return loop.start()
}

test('a start outlasts the connect timeout while a broker that has let it in is busy', async () => {
  await expect(startBusyFor(100_000)).resolves.toBeUndefined()
})

test('a broker that lets it in and then never answers still ends the start', async () => {
  await expect(startBusyFor(121_000)).rejects.toMatchObject({ code: 'BROKER_UNAVAILABLE' })
})
