import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, test, vi } from 'vitest'
import { readAttention } from '../src/attention/read-attention.ts'
import { maxItemsPerSource } from '../src/attention/sources.ts'

/** Only the source of models can be read. Each model is worse, and belongs to the team in its name. */
const withWorseModels = (names: readonly string[]) => ({
  clock: new FakeClock(0),
  logger: silentLogger(),
  store: {
    listLatestModelDays: async () =>
      names.map((name) => ({ name, version: 1, isServing: true, isWorse: true })),
    findOwners: async (objects) =>
      objects.map(({ kind, name }) => ({ kind, name, team: name.split('-')[0] })),
  },
  attentionStore: {
    listHeldModels: async () => [],
    listDriftingVersions: async () => [],
    findAcknowledgements: async () => [],
    deleteResolvedAcknowledgements: vi.fn<() => Promise<void>>(),
  },
})

test("a private team's items are left out, and take no room from the others", async () => {
  const names = [...Array.from({ length: maxItemsPerSource }, (_, index) => `risk-${index}`), 'ads-clicks']
  const view = await readAttention(1, { ...withWorseModels(names), hiddenTeams: ['risk'] })
  expect(view).toMatchObject({ items: [{ subject: 'ads-clicks' }], cut: [] })
})

test('the acknowledgement of a worse model ends when the model recovers', async () => {
  const deps = withWorseModels([])
  await readAttention(1, deps)
  expect(deps.attentionStore.deleteResolvedAcknowledgements).toHaveBeenCalledWith(['worse_model'], [], 0)
})

test("a private team's tokens are left out", async () => {
  const deps = withWorseModels([])
  const tokens = ['risk', 'ads', null].map((team) => ({
    id: `${team}`,
    name: 'shop',
    team,
    warnedAt: 0,
    expiresAt: 1,
  }))
  const attentionStore = { ...deps.attentionStore, listExpiringTokens: async () => tokens }
  const { items } = await readAttention(1, {
    ...deps,
    attentionStore,
    hasTeams: () => true,
    hiddenTeams: ['risk'],
  })
  expect(items.map(({ team }) => team)).toEqual(['ads', 'default'])
})
