import { test } from 'vitest'
import { runWorkflows } from './run-workflows.ts'
import { usePostgresUrl, useRabbitBroker } from './servers.ts'

// As a broker, Redis needs 30 seconds to notice a kill, so only the slow form uses it.
test('generated workflows end as if no worker had been killed, frozen or deployed', async () => {
  const servers = { ...(await useRabbitBroker()), backend: await usePostgresUrl() }
  await runWorkflows({
    seed: 1,
    servers,
    faults: ['kill', 'freeze', 'deploy', 'kill'],
    workflowsPerFault: 15,
  })
})
