import { readFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { connectRedis, createRedisClient } from '@celeriac/broker'
import { OwnRedis } from '../../../../test/support/own-redis.ts'
import { Celeriac } from '../../src/index.ts'

const page = readFileSync(new URL('../../../../docs/reference/services.md', import.meta.url), 'utf8')
const published = /^user shop .*$/m.exec(page)![0]

async function appWith(rule: string) {
  const server = await OwnRedis.start([rule])
  onTestFinished(() => server.kill())
  const copied = 'fanout_prefix=true&fanout_patterns=true&client_name=shop'
  const url = `redis://shop:PASSWORD@127.0.0.1:${server.port}//?global_keyprefix=shop:&${copied}`
  const app = new Celeriac({ broker: url, backend: url })
  onTestFinished(() => app.stop())
  return { app, server }
}

test('the published ACL allows limited and delayed calls, events and remote control', async () => {
  const { app, server } = await appWith(published)
  const limits = { concurrency: { max: 1 } }
  const double = app.task('double', z.tuple([z.number()]), ([x]) => 2 * x, limits)
  await app.worker({ taskEvents: true })
  const results = [
    await double.delay(1),
    await double.delay(2),
    await double.applyAsync({ args: [3], countdown: 0.2 }),
  ]
  expect(await Promise.all(results.map((result) => result.get({ timeout: 30 })))).toEqual([2, 4, 6])
  expect(await app.control.ping({ limit: 1, timeout: 30 })).toHaveLength(1)
  await app.purge()
  await app.stop()
  const admin = await createRedisClient({ host: '127.0.0.1', port: server.port })
  await connectRedis(admin)
  onTestFinished(() => admin.disconnect())
  expect(await admin.call('ACL', 'LOG')).toEqual([])
})

test.each([
  [' &shop:/0.celery.pidbox/*', '&shop:/0.celery.pidbox/*'],
  [' +time', 'ACL LOG'],
])('a worker whose ACL lacks%s says what to do', async (rule, advice) => {
  const { app } = await appWith(published.replace(rule, ''))
  await expect(app.worker()).rejects.toThrow(advice)
})
