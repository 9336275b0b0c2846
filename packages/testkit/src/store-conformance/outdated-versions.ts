import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import type { CommitOutcome } from '@celeriac/core'
import { aBatch, aRun, type RunFixture, type StoreUnderTest } from './store-fixture.ts'

export function exerciseOutdatedVersions(use: () => StoreUnderTest): void {
  async function aRunOfDay(day: number): Promise<RunFixture> {
    const run = await aRun(use().store, { partition: day })
    await use().sql(`update runs set created_at = '2024-01-0${day}' where id = '${run.head.id}'`)
    return run
  }
  const deploy = (runs: readonly RunFixture[], name: string, alias: string | null): Promise<CommitOutcome> =>
    use().store.commitBatch(
      aBatch({
        fences: runs.map(({ fence }) => fence),
        deployments: runs.map(({ head }) => ({
          runId: head.id,
          ordinal: 0,
          attempt: 1,
          deployment: { name, alias },
        })),
      }),
    )
  const servingRunId = async (name: string): Promise<string | undefined> =>
    (await use().store.findModelRoute(name))?.primary.runId

  test.each(['champion', 'candidate', null])(
    'a run that finishes late is held, once however often it is sent: alias %s',
    async (alias) => {
      const [name, older, later] = [randomUUID(), await aRunOfDay(1), await aRunOfDay(2)]
      for (const run of [later, older, older])
        expect(await deploy([run], name, alias)).toEqual({ kind: 'committed' })
      expect(await servingRunId(name)).toBe(later.head.id)
      expect(await use().store.listHeldVersions(older.head.id)).toMatchObject([
        { version: 2, alias, reason: 'older_due_time' },
      ])
      expect(await use().store.findModel(name)).toMatchObject({ revision: 2, latestVersion: 2 })
    },
  )

  test.each(['one batch', 'concurrent batches'])('the latest run becomes champion in %s', async (how) => {
    const name = randomUUID()
    const runs: RunFixture[] = []
    for (const day of [6, 1, 2, 3, 4, 5]) runs.push(await aRunOfDay(day))
    const batches = how === 'one batch' ? [runs] : runs.map((run) => [run])
    await Promise.all(batches.map((batch) => deploy(batch, name, 'champion')))
    expect(await servingRunId(name)).toBe(runs[0]?.head.id)
    expect((await use().store.findModel(name))?.latestVersion).toBe(6)
  })

  test('a run that is due in the future does not keep the alias from later runs', async () => {
    const [name, early, later] = [randomUUID(), await aRunOfDay(1), await aRunOfDay(2)]
    await use().sql(
      `update runs set context = '{"due_at": "2999-01-01T00:00:00Z"}' where id = '${early.head.id}'`,
    )
    for (const run of [early, later]) await deploy([run], name, 'champion')
    expect(await servingRunId(name)).toBe(later.head.id)
  })

  test('an older run of another DAG takes an alias that no later version has', async () => {
    const [name, older, later] = [randomUUID(), await aRunOfDay(1), await aRunOfDay(2)]
    await deploy([later], name, 'blue')
    await deploy([older], name, 'green')
    expect((await use().store.findModel(name))?.aliases).toEqual({ blue: 1, green: 2 })
  })

  test('without a champion, an older run of the same DAG is held whatever its alias', async () => {
    const [name, older, later] = [randomUUID(), await aRunOfDay(1), await aRunOfDay(2)]
    await use().sql(`update runs set dag_id = '${later.head.dagId}' where id = '${older.head.id}'`)
    await deploy([later], name, 'blue')
    await deploy([older], name, 'green')
    expect(await servingRunId(name)).toBe(later.head.id)
  })
}
