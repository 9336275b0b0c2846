import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { setImmediate as settle } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { ModelRoutes } from '../../src/gateway/model-routes.ts'
import { ReadAhead } from '../../src/gateway/read-ahead.ts'

const route = { revision: 1, primary: { version: 1, aliases: [] } }
const staging = { version: 2, aliases: ['staging'], archivedAt: null }

async function loseDatabase() {
  const registry = {
    listModelRevisions: async () => new Map([['churn', 1]]),
    findModel: async () => ({ aliases: { staging: 2 } }),
    findModelRoute: async () => route,
    findModelVersion: async () => staging,
  }
  const deps = { registry, clock: new FakeClock(), logger: silentLogger() }
  const readAhead = new ReadAhead(deps)
  readAhead.start()
  deps.clock.advance(0)
  await settle()
  for (const name of Object.keys(registry)) registry[name] = () => Promise.reject(new Error('refused'))
  deps.clock.advance(3_600_000)
  await settle()
  return new ModelRoutes({ ...deps, spares: readAhead.spares })
}

test('a model is found without the database, also by alias, though it was never asked for', async () => {
  const routes = await loseDatabase()
  expect(routes.inUse()).toEqual([])
  expect(await routes.routeOf('churn')).toBe(route)
  expect(await routes.versionOf('churn', { alias: 'staging' })).toBe(staging)
})

test('a route that is known to have changed does not stand in', async () => {
  const routes = await loseDatabase()
  routes.changed('churn', 2)
  await expect(routes.routeOf('churn')).rejects.toThrow('refused')
})
