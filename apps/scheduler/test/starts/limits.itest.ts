/**
 * Crosses the ways in which a run starts with everything that constrains it. A new way to start a run is one entry in
 * `starts`, and a new limit is one entry in `constraints`.
 */
import { failed, succeeded } from '@celeriac/testkit'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { callerOf, deploys, documentOf, Installation, patience } from './installation.ts'

const [onServer, embedded] = [new Installation(), new Installation()]
let site: Installation
beforeAll(() => onServer.startOnPostgres())
afterAll(() => onServer.stop())

/** One cell of the table. It has a DAG of its own, which has succeeded once before the constraint applies. */
interface Cell {
  readonly name: string
  readonly document: string
  /** The operator task that the constraint applies to. */
  readonly operatorId: string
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
  /** The operator is repeated for a list of one item. */
  readonly isItem?: true
  readonly isEmbedded?: true
}

const runDag = async (name: string, body: object = {}): Promise<string> =>
  (await site.call('POST', `dags/${name}/runs`, body)).id
const byHand = ({ name, options }: Cell) => runDag(name, options)

const ownStarts: readonly Start[] = [
  { way: 'hand', start: byHand },
  {
    way: 'schedule',
    trigger: 'schedule',
    hasOptions: false,
    start: async ({ name }) => (await site.call('POST', `schedules/${name}/trigger`)).run_id,
  },
  {
    way: 'event',
    trigger: 'event',
    hasOptions: false,
    async start({ name }) {
      const source = `before-${name}`
      await site.call('POST', 'dags', documentOf(source))
      await site.call('POST', 'schedules', {
        name: `after-${name}`,
        when: { after: [{ dag: source }] },
        target: { dag: name },
      })
      await runDag(source)
      return vi.waitFor(async () => {
        // A child run has its parent's submitter, and comes first in the list.
        const { items } = await site.store.listRuns({ submittedBy: `schedule:after-${name}`, limit: 2 })
        const fired = items.at(-1)
        if (fired === undefined) throw new Error('the schedule has not fired')
        return fired.id
      }, patience)
    },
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
    // The run that `deployOnce` starts is later than the one that is rerun.
    hold: 'older_due_time',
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
  { way: 'restore', start: byHand, beforeStart: () => site.restore(), isEmbedded: true },
]

/** The cell's DAG is called by another one, which is started in this way. */
const childOf = (parent: Start): Start => ({
  ...parent,
  way: `child-of-${parent.way}`,
  async start(cell) {
    const name = `calls-${cell.name}`
    const document = callerOf(name, { run: cell.name })
    await site.call('POST', 'dags', document)
    return (await site.childrenOf(await parent.start({ ...cell, name, document })))[0]!
  },
})

const starts: readonly Start[] = [
  ...ownStarts,
  ...ownStarts
    .filter(({ way }) => ['hand', 'schedule', 'event', 'backfill', 'draft'].includes(way))
    .map(childOf),
  { way: 'item', start: byHand, isItem: true },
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
const taskOf = async (runId: string, operatorId: string) =>
  (await site.store.findOperatorTask({ runId, operatorId }))?.task
/** An item does not exist until its operator has begun. */
const expectNotSent = async (runId: string, { name, operatorId }: Cell) => {
  const task = (await taskOf(runId, operatorId)) ?? (await taskOf(runId, name))
  expect(task?.state).toMatch(/pending|ready/)
}

/** Registers version 1 under the alias, so that there is something in production to change. */
async function deployOnce({ name, operatorId }: Cell, alias: string): Promise<void> {
  site.scripts.set(operatorId, deploys(name, alias))
  await site.waitFor(await runDag(name), 'succeeded')
}

const constraints: readonly Constraint[] = [
  {
    limit: 'pool',
    top: (name) => ({ pool: name }),
    constrain: ({ name }) => site.call('PATCH', `pools/${name}`, { max_running: 0 }),
    async check(runId, cell) {
      await site.waitForReason(runId, 'pool_limit')
      await expectNotSent(runId, cell)
      await site.call('PATCH', `pools/${cell.name}`, { max_running: 1 })
      await site.waitFor(runId, 'succeeded')
    },
  },
  {
    limit: 'max_active_runs',
    top: () => ({ max_active_runs: 1 }),
    async constrain({ name, operatorId }) {
      const released = new Promise<void>((resolve) => releases.set(name, resolve))
      site.scripts.set(operatorId, () => released.then(succeeded))
      await site.waitFor(await runDag(name), 'running')
    },
    async check(runId, cell) {
      await site.waitForReason(runId, 'run_waits_for_dag_limit')
      await expectNotSent(runId, cell)
      releases.get(cell.name)?.()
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
    async check(runId, cell) {
      await site.waitForReason(`${runId}/operators/${cell.operatorId}`, 'fits_nowhere')
      await expectNotSent(runId, cell)
      const stop = await site.startWorker('gpu', ['0'])
      await site.waitFor(runId, 'succeeded')
      expect((await taskOf(runId, cell.operatorId))?.worker).toBe('gpu')
      await stop()
    },
  },
  {
    limit: 'cache',
    operator: cached,
    async check(runId, { operatorId }, { recomputes = false }) {
      expect((await lastAttempt(runId, operatorId))?.cache?.refresh).toBe(recomputes)
    },
  },
  {
    limit: 'no-cache',
    operator: cached,
    options: { cache: false },
    async check(runId, { operatorId }, { recomputes = false, hasOptions = true }) {
      expect((await lastAttempt(runId, operatorId))?.cache?.refresh).toBe(recomputes || hasOptions)
    },
  },
  // Without a champion the newest version serves, so a new candidate changes production too.
  ...['champion', 'candidate'].map((alias): Constraint => ({
    limit: alias,
    constrain: (cell) => deployOnce(cell, alias),
    async check(runId, { name, operatorId }, { hold }) {
      const run = await site.waitFor(runId, 'succeeded')
      const expected = hold === undefined ? 2 : 1
      expect([await served(name), (await site.store.findModel(name))?.aliases]).toEqual([
        expected,
        { [alias]: expected },
      ])
      expect(run.held_versions).toEqual(
        hold && [{ operator_id: operatorId, model: name, version: 2, alias, reason: hold }],
      )
    },
  })),
  {
    limit: 'move-aliases',
    options: { move_aliases: true },
    constrain: (cell) => deployOnce(cell, 'champion'),
    async check(runId, { name }, { hold, hasOptions = true }) {
      await site.waitFor(runId, 'succeeded')
      expect(await served(name)).toBe(hold === undefined || hasOptions ? 2 : 1)
    },
  },
  {
    limit: 'notifications',
    top: () => ({ notify: { on_failure: 'on-call' } }),
    constrain: ({ operatorId }) => site.scripts.set(operatorId, () => failed(false)),
    async check(runId, _cell, { notifies = true, way }) {
      await site.waitFor(runId, 'failed')
      const { items } = await site.store.listNotifications({ runId, limit: 10 })
      expect(items.map(({ event, run }) => [event, run.isBackfill === true])).toEqual(
        notifies ? [['failure', way === 'backfill']] : [],
      )
    },
  },
  {
    limit: 'trigger',
    operator: {
      when: 'run.is_backfill OR NOT run.is_draft',
      params: { query: "SELECT '${{ run.trigger }}'" },
    },
    async check(runId, { name, operatorId }, { hold, trigger = 'hand' }) {
      expect((await lastAttempt(runId, operatorId))?.params['query']).toBe(`SELECT '${trigger}'`)
      expect(site.attempts(runId, `${name}.when`).at(-1)?.params['values']).toEqual({
        'run.is_backfill': { type: 'boolean', value: trigger === 'backfill' },
        'run.is_draft': { type: 'boolean', value: hold === 'draft' },
      })
    },
  },
]

async function prepare({ way, isItem }: Start, constraint: Constraint): Promise<Cell> {
  const { limit, top, operator, options = {}, around = (runOnce) => runOnce() } = constraint
  const name = `${way}-${limit}`
  const document = documentOf(name, top?.(name), { ...operator, ...(isItem && { for_each: [1] }) })
  await site.call('POST', 'dags', document)
  const earlierRun = await around(async () => (await site.waitFor(await runDag(name), 'succeeded')).id)
  const cell = { name, operatorId: isItem ? `${name}.0` : name, document, earlierRun, options }
  await constraint.constrain?.(cell)
  return cell
}

describe.each(starts)('$way', (start) => {
  let cells: Cell[] = []
  let runIds: string[] = []
  if (start.isEmbedded) {
    beforeAll(() => embedded.start())
    afterAll(() => embedded.stop())
  }
  beforeAll(async () => {
    site = start.isEmbedded ? embedded : onServer
    cells = await Promise.all(constraints.map((constraint) => prepare(start, constraint)))
    await start.beforeStart?.()
    runIds = await Promise.all(cells.map((cell) => start.start(cell)))
    await start.afterStart?.()
  }, 120_000)

  test.each(constraints.map((constraint, index) => ({ ...constraint, index })))('$limit', (constraint) =>
    constraint.check(runIds[constraint.index]!, cells[constraint.index]!, start),
  )
})
