import { backendFromUrl, PostgresBackend } from '@celeriac/tasks'
import { createPgliteStores, createPgTaskResultStore } from '@celeriac/store'
import { copyEmbeddedDatabase, createTestDatabase, exerciseResultBackend } from '@celeriac/testkit'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

exerciseResultBackend('PostgreSQL', { hasChords: true }, async () => {
  const database = await createTestDatabase()
  const openResultStore = createPgTaskResultStore
  return {
    connect: async (retention) => {
      const backend = backendFromUrl(database.url, { ...retention, openResultStore })
      await backend.start()
      return backend
    },
    create: () => backendFromUrl(database.url, { openResultStore }),
    close: () => database.drop(),
  }
})

exerciseResultBackend('PGlite', { hasChords: true }, async () => {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-results-'))
  const dataDir = join(folder, 'database')
  await copyEmbeddedDatabase(dataDir)
  const { store, taskResults } = createPgliteStores({ dataDir })
  await store.start()
  const create = (retention = {}): PostgresBackend =>
    new PostgresBackend({ ...retention, openStore: () => taskResults })
  return {
    connect: async (retention) => {
      const backend = create(retention)
      await backend.start()
      return backend
    },
    create,
    close: () => store.stop().then(() => rm(folder, { recursive: true })),
  }
})
