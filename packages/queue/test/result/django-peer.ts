import { createDjangoResultStore } from '@celeriac/store'
import { createTestDatabase } from '@celeriac/testkit'
import { backendFromUrl, type ResultRetention } from '../../src/index.ts'
import { PythonPeer } from '../python/python-peer.ts'

export type DjangoPeer = Awaited<ReturnType<typeof startDjangoPeer>>

/** An empty database, and a Python process with django-celery-results that can migrate it. */
export async function startDjangoPeer(environment: Readonly<Record<string, string>> = {}) {
  const database = await createTestDatabase({ isMigrated: false })
  const python = new PythonPeer('django_peer.py', { DJANGO_DATABASE_URL: database.url, ...environment })
  const url = `django+${database.url}`
  const backends = []
  const create = (retention: ResultRetention = {}) => {
    const backend = backendFromUrl(url, { ...retention, openDjangoStore: createDjangoResultStore })
    backends.push(backend)
    return backend
  }
  return {
    url,
    python,
    sql: database.sql,
    create,
    connect: async (retention?: ResultRetention) => {
      const backend = create(retention)
      await backend.start()
      return backend
    },
    close: async () => {
      await Promise.all(backends.map((backend) => backend.stop()))
      await python.close()
      await database.drop()
    },
  }
}
