import { randomUUID } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { newestPlanFormat } from '@celeriac/core'
import { createPgStore } from '@celeriac/store'
import { createTestDatabase } from '@celeriac/testkit'
import { RunHarness } from '../../core/test/builders.ts'

test('a scheduler cannot write a run whose plan has a newer format than it knows', async () => {
  const database = await createTestDatabase()
  const { sql, url } = database
  const store = createPgStore({ url })
  await store.start()
  onTestFinished(() => store.stop().then(() => database.drop()))
  const { plan } = new RunHarness([{ id: 'a' }]).run
  const { version } = await store.registerDag({ name: 'a', source: '', document: {}, plan, contentHash: 'a' })
  const run = { id: randomUUID(), dagId: version.dagId, dagVersion: version.version, datasets: {} }
  await store.createRun({ ...run, idempotencyKey: null })
  const commitKnowing = (format: number) =>
    sql(`select commit_batch('{}', '{}', null, 0, '[{"run_id": "${run.id}"}]', 0, null, null, 0, ${format})`)
  await commitKnowing(newestPlanFormat - 1)
  await sql(`update dag_versions set plan_format = ${newestPlanFormat}`)
  await commitKnowing(newestPlanFormat)
  await expect(commitKnowing(newestPlanFormat - 1)).rejects.toThrow('needs a newer scheduler')
})
