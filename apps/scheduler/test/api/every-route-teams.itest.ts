/** Every route that needs a role, called by the members of a team that owns nothing. */
import { isRole, tokenScopes } from '@celeriac/core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { fakePredictions } from '../../../../packages/serving/test/gateway/fake-predictions.ts'
import { routes } from '../../src/api/route-table.ts'
import { tokenOf } from './a-token.ts'
import { startApi } from './api-harness.ts'
import { makeWorld, routeCases, type World } from './route-cases.ts'

const json = (body: object) => ({ type: 'application/json', body: JSON.stringify(body) })
const login = { kind: 'session', role: 'admin', scopes: tokenScopes } as const
const writing = routes.filter(({ method }) => method !== 'get')
/** The good calls of these would change nothing that is owned. */
const bodies = {
  retryTaskCalls: () => ({ ids: ['failed'] }),
  revokeTaskCalls: () => ({ ids: ['failed'] }),
  changeRuns: () => ({ action: 'cancel', runs: [world.trainingId] }),
  train: (good) => ({ ...JSON.parse(good), name: 'owned' }),
}
const outsiders: Record<string, string> = {}
let world: World
let owner: string

beforeAll(async () => {
  const modelMemory = { load: () => Promise.resolve(), unload: () => Promise.resolve() }
  world = await makeWorld(await startApi({ codeRole: 'editor', predictions: fakePredictions(), modelMemory }))
})
afterAll(() => world.api.close())

async function call({ operationId, method }, token?: string) {
  const { path, options } = routeCases[operationId]!.good(world)
  return world.api.call(method.toUpperCase(), path.replace('/new/', `/${world.runId}/`), {
    ...options,
    ...(operationId in bodies && json(bodies[operationId](options?.body))),
    token,
  })
}

test('every writing route has an ownership rule, and only routes that record no change go unchecked', () => {
  const withRule = (rule?: string) => writing.filter(({ ownership }) => ownership === rule)
  expect(withRule(undefined)).toEqual([])
  expect(withRule('unowned').filter(({ audit }) => typeof audit === 'object')).toEqual([])
  expect(withRule('admin').filter(({ access }) => access !== 'admin')).toEqual([])
})

test('answers name no team until a second one exists, and then everything belongs to the default team', async () => {
  const { api } = world
  await api.call('PATCH', '/api/v1/pools/night', json({ max_running: 0 }))
  const showing = [
    ...routes.filter(({ showsOwner }) => showsOwner).map(({ operationId }) => operationId),
    'me',
  ]
  const listNaming = async () => {
    const answers = await Promise.all(showing.map((operationId) => call({ operationId, method: 'get' })))
    return showing.filter((_, index) => /"teams?":("default"|\[)/.test(JSON.stringify(answers[index]?.body)))
  }
  await call({ operationId: 'createSchedule', method: 'post' })
  await routeCases['getTaskCall']!.before?.(world)
  expect(await listNaming()).toEqual([])
  await api.call('PUT', '/api/v1/teams/growth')
  expect(await listNaming()).toEqual(showing)

  owner = await tokenOf(api.store, 'editor', login)
  for (const role of ['editor', 'admin']) {
    const token = await tokenOf(api.store, 'viewer', login)
    const { user } = (await api.call('GET', '/api/v1/auth/me', { token })).body
    await api.call('PUT', `/api/v1/teams/growth/members/${user.id}`, json({ role }))
    outsiders[role] = token
  }
  const wish = { ...json({ name: 'ci', scopes: tokenScopes }), headers: { 'x-celeriac-team': 'growth' } }
  outsiders['token'] = (await api.call('POST', '/api/v1/tokens', wish)).body.secret
})

/** The good calls of these create something new, or name nothing. `starts/teams.itest.ts` aims them at owned objects. */
const open = [
  // It refuses single runs, which followers.e2e.ts checks.
  'repairRuns',
  'uploadBundle',
  'planRun',
  'planDagRun',
  'planRerun',
  'stopTaskChange',
  'previewDag',
  'batchPredict',
  'uploadDataset',
  'previewWorkbook',
  'checkConnections',
]
/** The good calls of these create the object that the outsiders then try to replace. */
const creating = ['train', 'importModel', 'applyDags']
const rows = routes
  .filter(({ access }) => isRole(access) && access !== 'viewer')
  .map((route) => [route.operationId, route] as const)

test.each(rows)('%s is closed to other teams, and open to the owner', async (operationId, route) => {
  await routeCases[operationId]!.before?.(world)
  if (creating.includes(operationId)) await call(route)
  const needsAdmin = route.access === 'admin' || operationId === 'replayParkedMessages'
  for (const [who, token] of Object.entries(outsiders)) {
    const { status, body } = await call(route, token)
    if (open.includes(operationId) || (route.method === 'get' && !needsAdmin))
      expect(status, who).not.toBe(403)
    else {
      // These two answer for each of their items.
      if (!['changeRuns', 'applyDags'].includes(operationId))
        expect([who, status, body]).toEqual([who, 403, body])
      expect(JSON.stringify(body), who).toMatch(needsAdmin ? /admin/ : /belongs to the team default/)
    }
  }
  const { status, body } = await call(route, owner)
  expect([status === 403, body]).toEqual([needsAdmin, body])
})

test('a bulk change of calls can be stopped by an admin, but not by another editor or team', async () => {
  const route = { operationId: 'stopTaskChange', method: 'post' }
  await routeCases[route.operationId]!.before?.(world)
  for (const token of [owner, ...Object.values(outsiders)])
    expect((await call(route, token)).status).toBe(404)
  expect((await call(route)).status).toBe(200)
})
