import { createPgStore } from '@celeriac/store'
import { createSqlClient, createTestDatabase, exerciseStore } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'

exerciseStore('PostgreSQL', async () => {
  const database = await createTestDatabase()
  const store = createPgStore({ url: database.url, poolSize: 4 })
  await store.start()
  return {
    store,
    sql: (text) => database.sql(text),
    close: async () => {
      await store.stop()
      await database.drop()
    },
  }
})

test("the engine's commit is planned once per connection", async () => {
  const database = await createTestDatabase()
  onTestFinished(() => database.drop())
  const client = createSqlClient(database.url)
  await client.connect()
  onTestFinished(() => client.end())
  const plannedInside: unknown[] = []
  client.on('notice', ({ where }) => where?.includes('commit_batch') === true && plannedInside.push(where))
  await client.query('set debug_print_plan = on; set client_min_messages = log')
  const commitNothing = () =>
    client.query(`select commit_batch('{}', '{}', null, 0, null, 0, null, null, 0, 3)`)
  await commitNothing()
  expect(plannedInside.splice(0)).not.toEqual([])
  await commitNothing()
  expect(plannedInside).toEqual([])
})
