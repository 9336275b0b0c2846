import { TcpProxy } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { Platform } from '../../support/platform.ts'
import { freePort, PlatformProcess } from '../../support/processes.ts'
import { until } from '../../support/until.ts'

test.each(['scheduler', 'worker'])('a %s is alive, but not ready, until its broker answers', async (role) => {
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  const { proxy, url } = await TcpProxy.before(platform.amqpUrl)
  onTestFinished(() => proxy.close())
  proxy.pause()
  const port = await freePort()
  const service = new PlatformProcess([role], {
    ...platform.env,
    CELERIAC_AMQP_URL: url,
    CELERIAC_HTTP_PORT: String(port),
    CELERIAC_CONCURRENCY: '1',
  })
  onTestFinished(async () => void (await service.stop()))
  const get = (path: string) => fetch(`http://127.0.0.1:${port}${path}`)

  expect((await until(() => get('/healthz'))).status).toBe(200)
  const [readiness, other] = [await get('/readyz'), await get('/metrics')]
  proxy.resume()
  expect([readiness.status, await readiness.json()]).toEqual([
    503,
    { ready: false, checks: { service: 'starting' } },
  ])
  expect([other.status, await other.json()]).toMatchObject([503, { code: 'SERVICE_STARTING' }])
  await until(async () => expect((await get('/readyz')).status).toBe(200))
  expect((await service.stop()).code).toBe(0)
})
