import { randomUUID } from 'node:crypto'
import { beforeEach, expect, test } from 'vitest'
import type { Instant } from '@celeriac/core'
import { aChild } from './child-runs.ts'
import { aBatch, aDag, aRun, type StoreUnderTest } from './store-fixture.ts'

/** A day long ago, in a time of which no other test keeps runs. */
const at = (day: number): Instant => Date.UTC(2000, 0, 1 + day)

export function exerciseChildRetention(use: () => StoreUnderTest): void {
  beforeEach(async () => {
    await use().sql('delete from retention_marks')
    await use().sql('delete from file_removals')
  })

  /** Three generations. The two descendants finished on day 1, and the root on day 5. */
  async function aFamily({ makesModel = false } = {}): Promise<{ ids: string[]; dagId: string }> {
    const { store, sql } = use()
    const { head, dag, fence } = await aRun(store)
    const child = aChild(head, dag)
    const grandchild = aChild({ ...head, id: child.id, parent: child.parent }, dag)
    await store.createChildRuns([child])
    await store.createChildRuns([grandchild])
    const deployment = { runId: head.id, ordinal: 0, attempt: 1, deployment: { name: randomUUID() } }
    if (makesModel) await store.commitBatch(aBatch({ fences: [fence], deployments: [deployment] }))
    const finish = (id: string, day: number, submittedBy: string): Promise<unknown> =>
      sql(`
        update runs set state = 'succeeded', created_at = '2000-01-01', finished_at = to_timestamp(${at(day) / 1_000}),
          submitted_by = '${submittedBy}', context = '{"due_at": "2000-01-01T00:00:00.000Z"}' where id = '${id}'`)
    await finish(head.id, 5, 'ada')
    for (const { id } of [child, grandchild]) await finish(id, 1, 'schedule:nightly')
    return { ids: [head.id, child.id, grandchild.id], dagId: dag.dagId }
  }
  const retire = async (day: number): Promise<number> =>
    (await use().store.retireRuns({ finishedBefore: at(day), after: null, maxRuns: 100, maxTasks: 1_000 }))
      .runs

  test('a child is deleted only after its parent, and leaves no gap in the due times of its DAG', async () => {
    const { store } = use()
    const { ids, dagId } = await aFamily()
    expect(await retire(3)).toBe(0)
    for (const id of ids) {
      expect(await store.listExpiredRuns({ kind: 'run', finishedBefore: at(6), limit: 10 })).toEqual([id])
      expect(await retire(6)).toBe(1)
      expect(await store.findRunHead(id)).toBeNull()
    }
    expect(await store.findDeletedDueSpan(dagId)).toBeNull()
  })

  test('the files of descendants are given up with those of the root, and kept with them', async () => {
    const { store } = use()
    const { ids } = await aFamily()
    await aFamily({ makesModel: true })
    const givenUp = async (day: number): Promise<Set<string>> => {
      await store.retireFiles({ kind: 'artifacts', finishedBefore: at(day), limit: 100 })
      const removals = await store.listFileRemovals({ limit: 100, after: null })
      return new Set(removals.map(({ removal }) => removal.runId))
    }
    expect(await givenUp(3)).toEqual(new Set())
    expect(await givenUp(6)).toEqual(new Set(ids))
  })

  test('a replaced DAG version stays as long as a run that has pinned it', async () => {
    const { store, sql } = use()
    const { dagId, name, version } = (await store.registerDag(aDag())).version
    const caller = await aRun(store, { datasets: { [`dag:${name}`]: { dag_id: dagId, version } } })
    await store.registerDag(aDag({ name }))
    const survives = async (): Promise<boolean> => {
      const replacedBefore = Date.now() + 86_400_000
      await store.retireDagVersions({ replacedBefore, after: { dagId, version: 0 }, limit: 1 })
      return (await store.findDagVersion({ idOrName: name, version })) !== null
    }
    expect(await survives()).toBe(true)
    await sql(`delete from runs where id = '${caller.head.id}'`)
    expect(await survives()).toBe(false)
  })
}
