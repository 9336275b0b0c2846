import { TcpProxy } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { setUpShop } from './shop.ts'

const roles = ['shop', 'shop', 'worker', 'worker', 'worker', 'worker'] as const
const rounds = 12

test('while two callers and four workers are killed in turn, exactly the committed calls run', async () => {
  const { brokerUrl, start, count, waitForMore, expectOrdersShipped } = await setUpShop()
  const { proxy, url } = await TcpProxy.before(brokerUrl)
  onTestFinished(() => proxy.close())
  const kills = roles.map((role) => start(role, url))

  for (let round = 0; round < rounds; round++) {
    await waitForMore('shipped', 150)
    const index = (round * 5) % roles.length
    expect(await kills[index]()).toEqual([null, 'SIGKILL'])
    kills[index] = start(roles[index], url)
  }
  // The shops die while the broker is silent, and the workers lose their connections.
  proxy.pause()
  await waitForMore('orders', 150)
  await Promise.all(kills.filter((_, index) => roles[index] === 'shop').map((kill) => kill()))
  proxy.cut()
  proxy.resume()

  await expectOrdersShipped()
  expect(await count('orders')).toBeGreaterThan(rounds * 85)
})
