import {
  importedPoolsSchema,
  poolBodySchema,
  poolImportBodySchema,
  poolListSchema,
  poolNameSchema,
  poolSchema,
  type PoolView,
} from '@celeriac/contracts'
import {
  poolDefaults,
  type JsonObject,
  type PoolChange,
  type Store,
  type ExecutorUsage,
} from '@celeriac/core'
import { changeOf, poolView, poolViews } from '@celeriac/engine'
import { jsonBody } from '@celeriac/runtime/http'
import { readFairSchedulerFile, poolNotFound, type GuardDeps } from '@celeriac/workflows'
import { z } from 'zod'
import { defineRoute, type Route } from '../http/route.ts'

const poolParams = z.object({ pool: poolNameSchema.describe('Name of the pool.') })

export interface PoolDeps extends GuardDeps {
  readonly store: Store
  /** The engine's view of the pools. */
  readonly pools: {
    readonly usage: () => readonly ExecutorUsage[] | null
    readonly refresh: () => Promise<void>
  }
}

const exampleSettings = { weight: 3, min_share: 2, mode: 'fair', max_running: null }
const exampleExecutors = [{ executor: 'local', running: 7, waiting: 40, share: 6, slots: 8 }]
const examplePool = { name: 'production', ...exampleSettings, is_defined: true, executors: exampleExecutors }

export const poolRoutes: readonly Route<PoolDeps>[] = [
  defineRoute('GET /api/v1/pools', {
    operationId: 'listPools',
    reads: 'shared',
    summary: 'Lists the scheduling pools with their running and waiting operators.',
    access: 'viewer',
    showsOwner: ({ name }) => ['pool', name],
    answers: { 200: { description: 'All pools', schema: poolListSchema } },
    errors: ['STORE_UNAVAILABLE'],
    examples: { PoolList: { in_use: true, items: [examplePool] } },
    async handle(_input, { store, pools }) {
      const defined = await store.listPools()
      const usage = pools.usage()
      const body = {
        in_use: defined.length > 0 || usage !== null,
        items: poolViews(defined, usage ?? []),
      }
      return { status: 200, body }
    },
  }),
  defineRoute('POST /api/v1/pools', {
    operationId: 'importPools',
    summary:
      "Imports pools from Spark's `fairscheduler.xml` atomically. Limits and other pools are unchanged.",
    access: 'admin',
    ownership: 'admin',
    audit: {
      action: 'pool.import',
      text: 'pools were imported from a Spark file',
      target: () => null,
      details: (answer) => ({ pools: importedPoolsSchema.parse(answer).items.map(({ name }) => name) }),
    },
    body: jsonBody(poolImportBodySchema),
    answers: { 200: { description: 'The pools of the file', schema: importedPoolsSchema } },
    errors: ['STORE_UNAVAILABLE'],
    examples: {
      PoolImportBody: { xml: '<allocations><pool name="production"><weight>3</weight></pool></allocations>' },
      ImportedPools: { items: [examplePool], warnings: [] },
    },
    async handle({ body }, deps) {
      const { changes, warnings } = readFairSchedulerFile(body.xml)
      return { status: 200, body: { items: await save(changes, deps), warnings } }
    },
  }),
  defineRoute('PATCH /api/v1/pools/{pool}', {
    operationId: 'setPool',
    summary: 'Creates or updates a pool. Omitted settings are unchanged.',
    access: 'admin',
    ownership: 'admin',
    audit: {
      action: 'pool.set',
      text: 'a scheduling pool was defined or changed',
      target: ({ pool }) => pool,
      details: settingsIn,
    },
    params: poolParams,
    body: jsonBody(poolBodySchema),
    answers: { 200: { description: 'The pool', schema: poolSchema } },
    errors: ['STORE_UNAVAILABLE'],
    examples: { Pool: examplePool, PoolBody: exampleSettings },
    async handle({ params, body }, deps) {
      const [pool] = await save([changeOf(params.pool, body)], deps)
      return { status: 200, body: pool }
    },
  }),
  defineRoute('DELETE /api/v1/pools/{pool}', {
    operationId: 'removePool',
    summary: 'Removes the definition of a pool. Its runs continue with the default settings.',
    access: 'admin',
    ownership: 'admin',
    audit: { action: 'pool.remove', text: 'a scheduling pool was removed', target: ({ pool }) => pool },
    params: poolParams,
    answers: { 200: { description: 'The pool with its default settings', schema: poolSchema } },
    errors: ['NOT_FOUND_POOL', 'STORE_UNAVAILABLE'],
    async handle({ params: { pool } }, { store, pools }) {
      if (!(await store.deletePool(pool))) throw poolNotFound(pool)
      await pools.refresh()
      return { status: 200, body: poolView(poolDefaults(pool), false, pools.usage() ?? []) }
    },
  }),
]

async function save(
  changes: readonly PoolChange[],
  { store, pools, teamGuard }: PoolDeps,
): Promise<PoolView[]> {
  const saved = await store.savePools(changes, teamGuard?.chooseTeam())
  await pools.refresh()
  return saved.map((pool) => poolView(pool, true, pools.usage() ?? []))
}

function settingsIn(answer: unknown): JsonObject {
  const { weight, min_share, mode, max_running } = poolSchema.parse(answer)
  return { weight, min_share, mode, max_running }
}
