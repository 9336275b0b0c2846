import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { inheritOrigin } from '@celeriac/core'
import type { DagVersionRecord, NewChildRun, PlanWait, RunHead, Store } from '@celeriac/core'
import { endRun } from './schedule-fixture.ts'
import {
  aBatch,
  aDag,
  aRun,
  aWrite,
  chainPlan,
  pendingTask,
  readyTask,
  startedHead,
  type StoreUnderTest,
} from './store-fixture.ts'

export const aChild = (
  parent: RunHead,
  dag: DagVersionRecord,
  over: Partial<NewChildRun> = {},
): NewChildRun => ({
  id: randomUUID(),
  dagId: dag.dagId,
  dagVersion: dag.version,
  datasets: {},
  parent: {
    runId: parent.id,
    ordinal: 0,
    attempt: 1,
    operatorId: 'op-0',
    depth: (parent.parent?.depth ?? 0) + 1,
  },
  ...over,
})

const register = async (store: Store, maxActiveRuns: number | null = null): Promise<DagVersionRecord> =>
  (await store.registerDag(aDag({ plan: chainPlan(2), maxActiveRuns }))).version

const idsOf = (runs: readonly { readonly id: string }[]): string[] => runs.map(({ id }) => id).toSorted()

export function exerciseChildRuns(use: () => StoreUnderTest): void {
  test('children are created in the partition of their parent, with their operator tasks', async () => {
    const { store } = use()
    const [{ head }, dag] = [await aRun(store, { submittedBy: 'ada' }), await register(store)]
    const own = { pool: 'shops', priority: 5, datasets: { 7: { uri: 'file:///7' } } }
    const children = Array.from({ length: 20 }, () => aChild(head, dag, own))
    const created = await store.createChildRuns(children)
    expect([idsOf(created), created.every(({ isAdmitted }) => isAdmitted)]).toEqual([idsOf(children), true])
    for (const { id, parent } of children)
      expect(await store.findRun(id)).toMatchObject({
        head: { ...own, state: 'queued', version: 1, partition: head.partition, parent },
        submittedBy: 'ada',
        tasks: [pendingTask(0), pendingTask(1)],
      })
  })

  test('creating a child again changes nothing, and one without a DAG version or a parent is left out', async () => {
    const { store } = use()
    const [{ head, fence }, dag] = [await aRun(store), await register(store)]
    const [first, second] = [aChild(head, dag), aChild(head, dag)]
    await store.createChildRuns([first])
    const queued = await store.findRunHead(first.id)
    if (queued === null) throw new Error('the child is missing')
    await store.commitBatch(
      aBatch({ fences: [fence], heads: [{ fromVersion: 1, head: startedHead(queued) }] }),
    )
    const impossible = [aChild(head, dag, { dagVersion: 9 }), aChild({ ...head, id: randomUUID() }, dag)]
    expect(idsOf(await store.createChildRuns([first, second, ...impossible]))).toEqual(idsOf([first, second]))
    expect(new Set(await store.listChildRuns(head.id))).toEqual(
      new Set([
        { id: first.id, state: 'running', version: 2 },
        { id: second.id, state: 'queued', version: 1 },
      ]),
    )
  })

  test('the scan can ask for the children at one depth', async () => {
    const { store } = use()
    const [{ head }, dag] = [await aRun(store), await register(store)]
    const deep = aChild(head, dag, { parent: { ...aChild(head, dag).parent, depth: 7 } })
    await store.createChildRuns([aChild(head, dag), deep])
    expect(await store.listQueuedRuns({ partitions: [head.partition], limit: 1, depth: 7 })).toEqual([
      { id: deep.id, partition: head.partition },
    ])
  })
}

/** The cases that need the whole port. */
export function exerciseChildAdmission(use: () => StoreUnderTest): void {
  const waits = { maxOpenRuns: null, maxOpenRunsPerDag: null, isAdmitted: false }
  const newRun = ({ dagId, version }: DagVersionRecord) => ({
    id: randomUUID(),
    dagId,
    dagVersion: version,
    datasets: {},
    idempotencyKey: null,
  })
  const admit = async (maxActiveRuns: number): Promise<string[]> =>
    idsOf((await use().store.admitRuns({ maxActiveRuns, limit: 100, countOpenTo: 0 })).runs)
  const endAll = (): Promise<unknown> =>
    use().sql(
      `update runs set state = 'cancelled', finished_at = now(), cancel_deadline_at = null where finished_at is null`,
    )

  test('descendants inherit the origin of a backfill, and are none of their own DAG', async () => {
    const { store } = use()
    const dag = await register(store)
    const origin = { isDraft: true, isDryRun: true, movesAliases: true, requestId: 'request' } as const
    const selection = { cache: false, from: ['op-1'] } as const
    const { head } = await store.createRun({
      ...newRun(await register(store)),
      ...origin,
      selection,
      backfillLimit: 1,
    })
    const due = '2024-01-01T00:00:00.000Z'
    const times = { due_at: due, interval_start: due, interval_end: due, due_date: '', interval_date: '' }
    let parent = head
    for (const depth of [1, 2]) {
      const inherited = inheritOrigin({ kind: 'child', source: parent, step: 'op-0', former: [] })
      const child = aChild(parent, dag, { ...inherited, context: { ...times, parameters: {} } })
      await store.createChildRuns([child])
      parent = (await store.findRunHead(child.id)) ?? head
      expect(parent).toMatchObject({ ...origin, trigger: 'backfill', isBackfill: true, parent: { depth } })
      expect(parent.work).toEqual({
        runId: head.id,
        createdAt: head.createdAt,
        path: Array(depth).fill('op-0'),
      })
      expect(parent.selection).toEqual({ cache: false })
    }
    expect(await store.listOpenBackfillRuns(dag.dagId)).toEqual([])
  })

  test('the children of a run are listed in pages, each with its parent', async () => {
    const { store } = use()
    const [{ head }, other, dag] = [await aRun(store), await aRun(store), await register(store)]
    const children = [aChild(head, dag), aChild(head, dag), aChild(head, dag)]
    await store.createChildRuns([...children, aChild(other.head, dag)])
    const first = await store.listRuns({ parentId: head.id, limit: 2 })
    const rest = await store.listRuns({ parentId: head.id, limit: 2, cursor: first.cursor ?? '' })
    expect(idsOf([...first.items, ...rest.items])).toEqual(idsOf(children))
    expect(rest.items[0]?.parent).toEqual(children[0]?.parent)
    expect((await store.listRuns({ parentId: head.id, dagId: head.dagId, limit: 2 })).items).toEqual([])
    expect((await store.listRuns({ parentId: 'no id', limit: 2 })).items).toEqual([])
  })

  test('children wait for the limit of their own DAG, but neither for the overall limit nor against it', async () => {
    const { store, sql } = use()
    await endAll()
    const [{ head }, limited] = [await aRun(store), await register(store, 2)]
    const children = [aChild(head, limited), aChild(head, limited), aChild(head, limited)]
    expect(await store.createChildRuns(children)).toMatchObject(children.map(() => ({ isAdmitted: false })))
    const other = await store.createRun({
      ...newRun(await register(store)),
      gate: { ...waits, maxOpenRuns: 2 },
    })
    const [first = '', second, third] = idsOf(children)
    expect(await admit(1)).toEqual([first, second])
    expect(await admit(1)).toEqual([])
    await endRun(sql, first)
    expect(await admit(1)).toEqual([third])
    expect(await admit(2)).toEqual([other.head.id])
  })

  test.each<[string, PlanWait, 'waiting' | 'ready', number]>([
    ['waits for a decision gives up', { kind: 'approval', role: 'admin', notify: [] }, 'waiting', 1],
    ['is polling just now keeps', { kind: 'poll', everyMs: 1_000 }, 'ready', 0],
    ['waits for a child keeps', { kind: 'run', dag: 'other' }, 'waiting', 0],
  ])('a run that %s its place under the overall limit', async (_what, wait, state, admitted) => {
    const { store } = use()
    await endAll()
    const operators = chainPlan(2).operators.map((each) =>
      each.ordinal === 0 ? Object.assign(each, { wait }) : each,
    )
    const { version: dag } = await store.registerDag(aDag({ plan: { operators } }))
    const { head } = await store.createRun(newRun(dag))
    const { epoch } = await store.claimPartition({ partition: head.partition, owner: 'test' })
    await store.commitBatch(
      aBatch({
        fences: [{ partition: head.partition, epoch }],
        heads: [{ fromVersion: 1, head: startedHead(head) }],
        tasks: [aWrite(head.id, pendingTask(0), { ...readyTask(0), state, wait: { since: 1 } })],
      }),
    )
    for (const run of [newRun(dag), newRun(dag)]) await store.createRun({ ...run, gate: waits })
    expect(await admit(1)).toHaveLength(admitted)
    await endAll()
  })
}
