import { createSqlClient, createTestDatabase } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { createPgStores } from '../src/index.ts'

test('a lock that holds up the claim of a partition counts as holding up the engine', async () => {
  const database = await createTestDatabase()
  const { store } = createPgStores({ url: database.url })
  const session = createSqlClient(database.url, { application_name: 'report' })
  await Promise.all([store.start(), session.connect()])
  try {
    await session.query('begin; lock table partitions')
    const claimed = store.claimPartition({ partition: 0, owner: 'scheduler' })
    await expect.poll(() => store.findBlockingSession()).not.toBeNull()
    const blocker = await store.findBlockingSession()
    await session.query('rollback')
    await claimed
    expect(blocker).toMatchObject({ application: 'report', table: 'partitions', blocksCommits: true })
  } finally {
    await session.end()
    await store.stop()
    await database.drop()
  }
})
