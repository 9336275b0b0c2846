/**
 * Crosses the ways in which a run starts with everything that constrains it. A new way to start a run is one entry in
 * `starts`, and a new limit is one entry in `constraints`.
 */
import { failed, succeeded } from '@celeriac/testkit'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { deploys, documentOf, Installation, patience } from './installation.ts'

const site = new Installation()
beforeAll(() => site.start())
afterAll(() => site.stop())

/** One cell of the table. It has a DAG of its own, which has succeeded once before the constraint applies. */
interface Cell {
  readonly name: string
  readonly document: string
  readonly earlierRun: string
  /** What the request asks for, where this way of starting has such options. */
  readonly options: object
}

interface Start {
  readonly way: string
  /** Returns the id of the run. */
  start(cell: Cell): Promise<string>
  readonly beforeStart?: () => Promise<void>
  readonly afterStart?: () => Promise<void>
  readonly trigger?: string
  readonly hasOptions?: false
  readonly recomputes?: true
  /** Why its models are held back, if they are. */
  readonly hold?: string
  readonly notifies?: false
}

const runDag = async (name: string, body: object = {}): Promise<string> =>
  (await site.call('POST', `dags/${name}/runs`, body)).id
const byHand = ({ name, options }: Cell) => runDag(name, options)

const starts: readonly Start[] = [
  { way: 'hand', start: byHand },
  {
    way: 'schedule',
    trigger: 'schedule',
    hasOptions: false,
    start: async ({ name }) => (await site.call('POST', `schedules/${name}/trigger`)).run_id,
  },
  {
    way: 'backfill',
    trigger: 'backfill',
    hold: 'backfill',
    start: async ({ name, options }) =>
      (await site.call('POST', `dags/${name}/backfill`, { from: '2024-01-01', to: '2024-01-01', ...options }))
        .items[0].run_id,
  },
  {
    way: 'rerun',
    hasOptions: false,
    recomputes: true,
    async start({ name, earlierRun }) {
      const { version } = await site.call('GET', `runs/${earlierRun}`)
      await site.call('POST', `runs/${earlierRun}/rerun`, { from: name })
      await vi.waitFor(
        async () => expect((await site.store.findRunHead(earlierRun))?.version).toBeGreaterThan(version),
        patience,
      )
      return earlierRun
    },
  },
  { way: 'partial', start: ({ name, options }) => runDag(name, { from: name, ...options }) },
  {
    way: 'draft',
    hold: 'draft',
    notifies: false,
    start: async ({ document, options }) =>
      (
        await site.call(
          'POST',
          `runs?${new URLSearchParams({ draft: 'true', ...options }).toString()}`,
          `${document}\n# edited`,
        )
      ).id,
  },
  { way: 'restart', start: byHand, afterStart: () => site.restart() },
  { way: 'restore', start: byHand, beforeStart: () => site.restore() },
]

interface Constraint {
  readonly limit: string
  readonly top?: (name: string) => object
  readonly operator?: object
  readonly options?: object
  /** Runs the DAG once, where that needs more than the usual worker. */
  readonly around?: (runOnce: () => Promise<string>) => Promise<string>
  readonly constrain?: (cell: Cell) => unknown
  check(runId: string, cell: Cell, start: Start): Promise<void>
}

const cached = { algo_name: 'algo_local_pass_through', params: {}, cache: true }
const releases = new Map<string, () => void>()
const lastAttempt = async (runId: string, name: string) => {
  await site.waitFor(runId, 'succeeded')
  return site.attempts(runId, name).at(-1)
}
const served = async (name: string) => (await site.store.findModelRoute(name))?.primary.version
const expectNotSent = async (runId: string, name: string) => {
  const { operators } = await site.call('GET', `runs/${runId}`)
  expect(operators).toContainEqual(
    expect.objectContaining({ id: name, state: expect.stringMatching(/pending|ready/) }),
  )
}

/** Registers version 1 under the alias, so that there is something in production to change. */
async function deployOnce({ name }: Cell, alias: string): Promise<void> {
  site.scripts.set(name, deploys(name, alias))
  await site.waitFor(await runDag(name), 'succeeded')
}

const constraints: readonly Constraint[] = [
  {
    limit: 'pool',
    top: (name) => ({ pool: name }),
    constrain: ({ name }) => site.call('PATCH', `pools/${name}`, { max_running: 0 }),
    async check(runId, { name }) {
      await site.waitForReason(runId, 'pool_limit')
      await expectNotSent(runId, name)
      await site.call('PATCH', `pools/${name}`, { max_running: 1 })
      await site.waitFor(runId, 'succeeded')
    },
  },
  {
    limit: 'max_active_runs',
    top: () => ({ max_active_runs: 1 }),
    async constrain({ name }) {
      const released = new Promise<void>((resolve) => releases.set(name, resolve))
      site.scripts.set(name, () => released.then(succeeded))
      await site.waitFor(await runDag(name), 'running')
    },
    async check(runId, { name }) {
      await site.waitForReason(runId, 'run_waits_for_dag_limit')
      await expectNotSent(runId, name)
      releases.get(name)?.()
      await site.waitFor(runId, 'succeeded')
    },
  },
  {
    limit: 'resources',
    operator: { resources: { gpu: 1 } },
    async around(runOnce) {
      const stop = await site.startWorker('gpu', ['0'])
      await vi.waitFor(
        async () => expect(await site.store.listResourceDeclarations()).toHaveLength(1),
        patience,
      )
      const runId = await runOnce()
      await stop()
      return runId
    },
    async check(runId, { name }) {
      await site.waitForReason(runId, 'fits_nowhere')
      await expectNotSent(runId, name)
      const stop = await site.startWorker('gpu', ['0'])
      expect((await site.waitFor(runId, 'succeeded')).operators[1].worker).toBe('gpu')
      await stop()
    },
  },
  {
    limit: 'cache',
    operator: cached,
    async check(runId, { name }, { recomputes = false }) {
      expect((await lastAttempt(runId, name))?.cache?.refresh).toBe(recomputes)
    },
  },
  {
    limit: 'no-cache',
    operator: cached,
    options: { cache: false },
    async check(runId, { name }, { recomputes = false, hasOptions = true }) {
      expect((await lastAttempt(runId, name))?.cache?.refresh).toBe(recomputes || hasOptions)
    },
  },
  // Without a champion the newest version serves, so a new candidate changes production too.
  ...['champion', 'candidate'].map((alias): Constraint => ({
    limit: alias,
    constrain: (cell) => deployOnce(cell, alias),
    async check(runId, { name }, { hold }) {
      const run = await site.waitFor(runId, 'succeeded')
      const expected = hold === undefined ? 2 : 1
      expect([await served(name), (await site.store.findModel(name))?.aliases]).toEqual([
        expected,
        { [alias]: expected },
      ])
      expect(run.held_versions).toEqual(
        hold && [{ operator_id: name, model: name, version: 2, alias, reason: hold }],
      )
    },
  })),
  {
    limit: 'move-aliases',
    options: { move_aliases: true },
    constrain: (cell) => deployOnce(cell, 'champion'),
    async check(runId, { name }) {
      await site.waitFor(runId, 'succeeded')
      expect(await served(name)).toBe(2)
    },
  },
  {
    limit: 'notifications',
    top: () => ({ notify: { on_failure: 'on-call' } }),
    constrain: ({ name }) => site.scripts.set(name, () => failed(false)),
    async check(runId, _cell, { notifies = true, trigger }) {
      await site.waitFor(runId, 'failed')
      const { items } = await site.store.listNotifications({ runId, limit: 10 })
      expect(items.map(({ event, run }) => [event, run.isBackfill === true])).toEqual(
        notifies ? [['failure', trigger === 'backfill']] : [],
      )
    },
  },
  {
    limit: 'trigger',
    operator: {
      when: 'run.is_backfill OR NOT run.is_draft',
      params: { query: "SELECT '${{ run.trigger }}'" },
    },
    async check(runId, { name }, { way, trigger = 'hand' }) {
      expect((await lastAttempt(runId, name))?.params['query']).toBe(`SELECT '${trigger}'`)
      expect(site.attempts(runId, `${name}.when`).at(-1)?.params['values']).toEqual({
        'run.is_backfill': { type: 'boolean', value: trigger === 'backfill' },
        'run.is_draft': { type: 'boolean', value: way === 'draft' },
      })
    },
  },
]

async function prepare({ way }: Start, constraint: Constraint): Promise<Cell> {
  const { limit, top, operator, options = {}, around = (runOnce) => runOnce() } = constraint
  const name = `${way}-${limit}`
  const document = documentOf(name, top?.(name), operator)
  await site.call('POST', 'dags', document)
  const earlierRun = await around(async () => (await site.waitFor(await runDag(name), 'succeeded')).id)
  const cell = { name, document, earlierRun, options }
  await constraint.constrain?.(cell)
  return cell
}

describe.each(starts)('$way', (start) => {
  let cells: Cell[] = []
  let runIds: string[] = []
  beforeAll(async () => {
    cells = await Promise.all(constraints.map((constraint) => prepare(start, constraint)))
    await start.beforeStart?.()
    runIds = await Promise.all(cells.map((cell) => start.start(cell)))
    await start.afterStart?.()
  }, 120_000)

  test.each(constraints.map((constraint, index) => ({ ...constraint, index })))('$limit', (constraint) =>
    constraint.check(runIds[constraint.index]!, cells[constraint.index]!, start),
  )
})
