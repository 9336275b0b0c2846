import { randomUUID } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { createPgStore } from '@celeriac/store'
import { createTestDatabase } from '@celeriac/testkit'
import { RunHarness } from '../../core/test/builders.ts'

test('a scheduler of release 0.3 can write a draft, but not a dry run', async () => {
  const database = await createTestDatabase()
  const { sql, url } = database
  const store = createPgStore({ url })
  await store.start()
  onTestFinished(() => store.stop().then(() => database.drop()))
  const { plan } = new RunHarness([{ id: 'a' }]).run
  const { version } = await store.registerDag({ name: 'a', source: '', document: {}, plan, contentHash: 'a' })
  const commitAsBefore = async (origin: object) => {
    const run = { id: randomUUID(), dagId: version.dagId, dagVersion: version.version, datasets: {} }
    await store.createRun({ ...run, idempotencyKey: null, ...origin })
    await sql(`select commit_batch('{}', '{}', null, 0, '[{"run_id": "${run.id}"}]', 0, null, null, 0)`)
  }
  await commitAsBefore({ isDraft: true })
  await expect(commitAsBefore({ isDraft: true, isDryRun: true })).rejects.toThrow('needs a newer scheduler')
})
