// outbox-kills.slow.ts kills many callers and workers at arbitrary moments.
import { once } from 'node:events'
import { connect, createServer, type AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { setUpShop } from './shop.ts'

test('after a relay is killed between its publication and the confirm, exactly the committed calls run', async () => {
  const { brokerUrl, pool, start, waitForMore, expectOrdersShipped } = await setUpShop()
  const proxy = await dropPublications(brokerUrl)
  const killShop = start('shop', proxy.url)
  await expect.poll(proxy.hasDropped, { interval: 20 }).toBe(true)
  // A relay that did not wait for the confirm would delete its rows while its process takes these orders.
  await waitForMore('orders', 20)
  expect(await killShop()).toEqual([null, 'SIGKILL'])

  const { rows } = await pool.query(
    'select (select count(*) from orders) as committed, (select count(*) from celeriac_outbox) as kept',
  )
  expect(rows[0].kept, 'unconfirmed calls stay in the outbox').toBe(rows[0].committed)
  start('worker')
  await expectOrdersShipped()
})

/**
 * A proxy that lets a client connect, and drops all that it sends from its first call on. Pausing a `TcpProxy` would not do:
 * a busy relay is usually waiting for the confirm of calls that the broker already has, so none would be lost.
 */
async function dropPublications(brokerUrl: string) {
  const url = new URL(brokerUrl)
  const target = { host: url.hostname, port: Number(url.port || 5672) }
  let hasDropped = false
  const server = createServer((client) => {
    const broker = connect(target).on('error', () => client.destroy())
    broker.pipe(client)
    client.on('error', () => undefined).on('close', () => broker.destroy())
    client.on('data', (chunk) => {
      hasDropped ||= chunk.includes('application/json')
      if (!hasDropped) broker.write(chunk)
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  url.host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return { url: url.href, hasDropped: () => hasDropped }
}
