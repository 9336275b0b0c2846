import { randomUUID } from 'node:crypto'
import type { NewRun, NotificationRules, RunState, TaskWrite } from '@celeriac/core'
import { afterEach, expect, test } from 'vitest'
import {
  aBatch,
  aDag,
  aWrite,
  chainPlan,
  pendingTask,
  readyTask,
  type StoreUnderTest,
} from './store-fixture.ts'

const nobody: NotificationRules = { failure: [], success: [], deadline: [], deadlineMs: null }
const hourMs = 3_600_000

async function aWatchedRun(
  { store, sql }: StoreUnderTest,
  rules?: Partial<NotificationRules>,
  more?: Partial<NewRun>,
) {
  const id = randomUUID()
  const plan = { ...chainPlan(2), ...(rules && { notify: { ...nobody, ...rules } }) }
  const { dagId, version: dagVersion } = (await store.registerDag(aDag({ plan }))).version
  const { head } = await store.createRun({
    id,
    dagId,
    dagVersion,
    datasets: {},
    idempotencyKey: null,
    ...more,
  })
  const { partition } = head
  const fences = [{ partition, ...(await store.claimPartition({ partition, owner: 'test' })) }]
  const list = async () => (await store.listNotifications({ runId: id, limit: 10 })).items
  return {
    id,
    list,
    told: async () => (await list()).map(({ event, target }) => `${event} ${target}`).toSorted(),
    /** Resolves with the deadlines that the run had. */
    beLate: () =>
      sql(`update run_deadlines set due_at = now() - interval '1 s' where run_id = '${id}' returning 1`),
    async moveTo(state: RunState, tasks: readonly TaskWrite[] = []) {
      const fromVersion = (await store.findRunHead(id))?.version ?? 0
      const finishedAt = state === 'running' ? null : head.createdAt + fromVersion
      const heads = [{ fromVersion, head: { ...head, state, finishedAt, version: fromVersion + 1 } }]
      return store.commitBatch(aBatch({ fences, heads, tasks }))
    },
  }
}

export function exerciseNotifications(use: () => StoreUnderTest): void {
  afterEach(async () => void (await use().store.setNotificationDefaults(null)))

  test.each([
    ['failed', ['failure all', 'failure both', 'failure own']],
    ['succeeded', ['success glad']],
    ['cancelled', []],
  ] as const)(
    'a run that ends as %s tells each target of its DAG and of the installation once',
    async (state, told) => {
      const run = await aWatchedRun(use(), { failure: ['own', 'both'], success: ['glad'] })
      await use().store.setNotificationDefaults({ ...nobody, failure: ['both', 'all'] })
      await run.moveTo(state)
      expect(await run.told()).toEqual(told)
    },
  )

  test('a notification is committed with its batch or not at all, and a rerun does not change it', async () => {
    const run = await aWatchedRun(use(), { failure: ['team'] })
    const error = { code: 'TASK_FAILED', message: 'no rows' } as const
    const failed = { ...readyTask(1), state: 'failed', finishedAt: 1, error } as const
    expect(await run.moveTo('failed', [aWrite(run.id, readyTask(1), failed)])).toMatchObject({
      kind: 'conflict',
    })
    expect(await run.told()).toEqual([])
    await run.moveTo('failed', [aWrite(run.id, pendingTask(1), failed)])
    await run.moveTo('running', [aWrite(run.id, failed, readyTask(1, 2))])
    expect(await run.list()).toMatchObject([
      { run: { state: 'failed', operators: [{ id: 'op-1', ...error }] } },
    ])
    await run.moveTo('failed')
    expect(await run.told()).toEqual(['failure team', 'failure team'])
  })

  test('a deadline is told once, also of a run that has not started', async () => {
    const { store } = use()
    await store.setNotificationDefaults({ ...nobody, deadline: ['team'], deadlineMs: hourMs })
    const run = await aWatchedRun(use())
    expect(await store.expireRunDeadlines({ limit: 10 })).toBe(0)
    await run.beLate()
    await Promise.all([1, 2].map(() => store.expireRunDeadlines({ limit: 10 })))
    await run.moveTo('succeeded')
    expect(await run.list()).toMatchObject([{ event: 'deadline', run: { state: 'queued' } }])
  })

  test('a deadline ends with its run, begins anew with a rerun, and counts although nobody looked in time', async () => {
    const run = await aWatchedRun(use(), { deadline: ['team'], deadlineMs: hourMs })
    await run.moveTo('succeeded')
    expect([await run.beLate(), await run.told()]).toEqual([[], []])
    await run.moveTo('running')
    await run.beLate()
    await run.moveTo('succeeded')
    expect(await run.told()).toEqual(['deadline team'])
  })

  test('a run of a backfill has no deadline, and its failure names the due time', async () => {
    const [at, day] = ['2026-01-02T00:00:00.000Z', '2026-01-02']
    const context = {
      due_at: at,
      due_date: day,
      interval_start: at,
      interval_end: at,
      interval_date: day,
      parameters: {},
    }
    const run = await aWatchedRun(
      use(),
      { failure: ['team'], deadlineMs: hourMs },
      { context, backfillLimit: 1 },
    )
    expect(await run.beLate()).toEqual([])
    await run.moveTo('failed')
    expect(await run.list()).toMatchObject([{ run: { dueAt: at, isPartial: false } }])
  })

  test.each([
    [{ to: ['op-0'] }, true],
    [{ cache: false }, false],
  ] as const)('the success of a run with %j is told as that of a part: %s', async (selection, isPartial) => {
    const run = await aWatchedRun(use(), { success: ['team'] }, { selection })
    await run.moveTo('succeeded')
    expect(await run.list()).toMatchObject([{ run: { dueAt: null, isPartial } }])
  })

  test('a lease keeps others away, and the failure of an overtaken attempt changes nothing', async () => {
    const { store } = use()
    const run = await aWatchedRun(use(), { failure: ['leased'] })
    await run.moveTo('failed')
    const claim = (leaseMs: number) => store.claimNotifications({ target: 'leased', limit: 5, leaseMs })
    expect((await store.readNotificationBacklog()).dueTargets).toContain('leased')
    const overtaken = await claim(0)
    expect([await claim(hourMs), await claim(hourMs)]).toMatchObject([[{ attempts: 2 }], []])
    expect((await store.readNotificationBacklog()).dueTargets).not.toContain('leased')
    for (const each of overtaken) await store.settleNotification(each, { state: 'failed', error: 'late' })
    expect(await run.list()).toMatchObject([{ state: 'pending', error: null }])
    for (const { id } of overtaken) await store.resendNotification(id)
    expect(await claim(hourMs)).toMatchObject([{ attempts: 3 }])
  })

  test('notifications of one moment are listed page by page, and pending ones are never deleted', async () => {
    const { store } = use()
    const run = await aWatchedRun(use(), { failure: ['a', 'b', 'c'] })
    await run.moveTo('failed')
    const first = await store.listNotifications({ runId: run.id, limit: 2 })
    const second = await store.listNotifications({ runId: run.id, limit: 2, cursor: first.cursor ?? '' })
    expect([...first.items, ...second.items]).toEqual(await run.list())
    for (const each of first.items) await store.settleNotification(each, { state: 'delivered' })
    expect(await store.deleteOldNotifications({ madeBefore: Date.now() - hourMs, limit: 100 })).toBe(0)
    await store.deleteOldNotifications({ madeBefore: Date.now() + hourMs, limit: 100 })
    expect(await run.list()).toEqual(second.items)
  })
}
