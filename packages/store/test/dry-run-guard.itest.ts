import { randomUUID } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { createPgStore } from '@celeriac/store'
import { createTestDatabase } from '@celeriac/testkit'
import { RunHarness } from '../../core/test/builders.ts'

test('a scheduler of release 0.3 can write a draft, but not a dry run, and one of 0.5 nothing with a lock', async () => {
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

  const document = { dag: { operator_details: { a: { lock: 'dbt' } } } }
  const dag = { name: 'b', source: '', document, contentHash: 'b' }
  await expect(store.registerDag({ ...dag, plan })).rejects.toThrow()
  const locked = await store.registerDag({
    ...dag,
    plan: { operators: [{ ...plan.operators[0], lock: 'dbt' }] },
  })
  const commitInFormat3 = async ({ dagId, version: dagVersion }) => {
    const { head } = await store.createRun({
      id: randomUUID(),
      dagId,
      dagVersion,
      datasets: {},
      idempotencyKey: null,
    })
    await sql(`select commit_batch('{}', '{}', null, 0, '[{"run_id": "${head.id}"}]', 0, null, null, 0, 3)`)
  }
  await commitInFormat3(version)
  await expect(commitInFormat3(locked.version)).rejects.toThrow('needs a newer scheduler')
})
