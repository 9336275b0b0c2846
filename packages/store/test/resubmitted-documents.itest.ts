import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { createPgStore } from '@celeriac/store'
import { createTestDatabase } from '@celeriac/testkit'

test('a scheduler of the version before gives no number twice after an older document came again', async () => {
  const database = await createTestDatabase()
  const store = createPgStore({ url: database.url })
  await store.start()
  try {
    const plan = { operators: [] }
    const one = { name: 'nightly', source: '', document: {}, plan, contentHash: randomUUID() }
    const { version } = await store.registerDag(one)
    await store.registerDag({ ...one, contentHash: randomUUID() })
    expect(await store.registerDag(one)).toEqual({ version, isNew: false, replacedVersion: 2 })
    const next = `update dags set latest_version = latest_version + 1, latest_at = now() returning latest_version`
    expect(await database.sql(next)).toEqual([{ latest_version: 3 }])
  } finally {
    await store.stop()
    await database.drop()
  }
})
