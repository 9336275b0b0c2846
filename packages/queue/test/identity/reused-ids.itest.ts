import { onTestFinished, test } from 'vitest'
import { startDjangoPeer } from '../result/django-peer.ts'
import { notingApp, openServers } from '../revocation/deployments.ts'
import { exerciseReusedIds } from './exercise-reused-ids.ts'

test.each(['Redis', 'RabbitMQ with PostgreSQL', 'RabbitMQ with rpc://'] as const)(
  'on %s, each handle reports its own call',
  async (kind) => {
    const { app } = notingApp(await openServers(kind))
    await exerciseReusedIds(app, () => app.worker(), !kind.includes('rpc'))
  },
)

test("with Django's tables, each handle reports its own call", async () => {
  const django = await startDjangoPeer()
  onTestFinished(() => django.close())
  await django.python.ask('migrate')
  const { app } = notingApp({ ...(await openServers('Redis')), backend: django.url })
  await exerciseReusedIds(app, () => app.worker())
})
