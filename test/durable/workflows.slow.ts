import { onTestFinished, test } from 'vitest'
import { startPgBouncer } from '../support/own-pgbouncer.ts'
import { OwnRedis } from '../support/own-redis.ts'
import { runWorkflows, type Fault } from './run-workflows.ts'
import { usePostgresUrl, useRabbitBroker } from './servers.ts'

const faults = Array.from({ length: 20 }, (_, wave): Fault =>
  wave === 10 ? 'deploy' : wave % 3 === 2 ? 'freeze' : 'kill',
)

test('1,000 workflows with stock Celery children survive faults on Redis alone', async () => {
  const redis = await OwnRedis.start()
  onTestFinished(() => redis.kill())
  const servers = { broker: `redis://127.0.0.1:${redis.port}` }
  await runWorkflows({ seed: 2, servers, faults, workflowsPerFault: 50, hasCelery: true })
})

test('1,000 workflows survive faults on RabbitMQ and PostgreSQL behind PgBouncer', async () => {
  const url = await usePostgresUrl()
  const pooler = await startPgBouncer(url, 'transaction')
  onTestFinished(() => pooler.destroy())
  const servers = { ...(await useRabbitBroker()), backend: pooler.through(url) }
  await runWorkflows({ seed: 3, servers, faults, workflowsPerFault: 50 })
})
