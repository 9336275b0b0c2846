import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { aDag, aRun, chainPlan, type StoreUnderTest } from './store-fixture.ts'

export function exerciseDags(use: () => StoreUnderTest): void {
  test('a registered DAG version is found by id, by name, and by its version', async () => {
    const { store } = use()
    const dag = aDag({ name: `信用-${randomUUID()}`, source: 'dag: {} # 注释\n' })
    const { version, isNew } = await store.registerDag(dag)
    expect(isNew).toBe(true)
    expect(version).toMatchObject({ ...dag, version: 1 })
    expect(await store.findDagVersion({ idOrName: version.dagId })).toEqual(version)
    expect(await store.findDagVersion({ idOrName: dag.name })).toEqual(version)
    expect(await store.findDagVersion({ idOrName: dag.name, version: 1 })).toEqual(version)
  })

  test('a large version is compressed with LZ4 where the server has it, and is read back unchanged', async () => {
    const { store, sql } = use()
    const dag = aDag({ plan: chainPlan(1_000) })
    const { version } = await store.registerDag(dag)
    expect(await store.findDagVersion({ idOrName: version.dagId })).toMatchObject(dag)
    const rows = await sql(
      `select (pg_column_compression(plan) = 'lz4') = ('lz4' = any(enumvals)) as is_expected
      from dag_versions, pg_settings where dag_id = '${version.dagId}' and name = 'default_toast_compression'`,
    )
    expect(rows).toEqual([{ is_expected: true }])
  })

  test('the newest version is found unless another is asked for', async () => {
    const { store } = use()
    const first = aDag()
    await store.registerDag(first)
    await store.registerDag({ ...first, contentHash: randomUUID(), plan: chainPlan(5) })
    const newest = await store.findDagVersion({ idOrName: first.name })
    expect(newest).toMatchObject({ version: 2, plan: { operators: { length: 5 } } })
    expect(await store.findDagVersion({ idOrName: first.name, version: 1 })).toMatchObject({
      contentHash: first.contentHash,
    })
  })

  test('the same content under the same name is the existing version, also after other versions', async () => {
    const { store } = use()
    const dag = aDag()
    const { version: first } = await store.registerDag(dag)
    await store.registerDag({ ...dag, contentHash: randomUUID() })
    expect(await store.registerDag(dag)).toEqual({ version: first, isNew: false, replacedVersion: 2 })
  })

  test('versions are found by their exact source, except drafts without a number and the given hash', async () => {
    const { store } = use()
    const dag = { ...aDag(), source: 'name: 销售 1' }
    await store.registerDag(dag)
    await store.registerDag({ ...dag, source: 'name: 销售 2', contentHash: randomUUID() })
    await store.registerDag({ ...dag, contentHash: randomUUID(), isDraft: true, isUnnumbered: true })
    const { name, source, plan, contentHash } = dag
    expect(await store.listVersionsOfSource({ name, source, exceptHash: '' })).toEqual([
      { plan, contentHash },
    ])
    expect(await store.listVersionsOfSource({ name, source, exceptHash: contentHash })).toEqual([])
  })

  test('the same content under another name is another DAG', async () => {
    const { store } = use()
    const dag = aDag()
    const { version } = await store.registerDag(dag)
    const other = await store.registerDag({ ...dag, name: `${dag.name}-2` })
    expect(other.isNew).toBe(true)
    expect(other.version.dagId).not.toBe(version.dagId)
  })

  test('a document that began with a version that is not the newest any more is not registered', async () => {
    const { store } = use()
    const dag = aDag()
    const change = (baseVersion: number) =>
      store.registerDag({ ...dag, contentHash: randomUUID(), baseVersion })
    expect((await change(0)).version.version).toBe(1)
    expect((await change(1)).version.version).toBe(2)
    const details = { dag: dag.name, base_version: 1, newest_version: 2 }
    await expect(change(1)).rejects.toMatchObject({ code: 'CONFLICT_DAG_CHANGED', details })
    // Of two who began with the same version one is told.
    const both = await Promise.allSettled([change(2), change(2)])
    expect(both.map(({ status }) => status).toSorted()).toEqual(['fulfilled', 'rejected'])
    expect((await store.findDagVersion({ idOrName: dag.name }))?.version).toBe(3)
  })

  test('the versions of a DAG are listed page by page, the highest number first', async () => {
    const { store } = use()
    const dag = aDag()
    const { version } = await store.registerDag(dag)
    for (let index = 0; index < 2; index++) await store.registerDag({ ...dag, contentHash: randomUUID() })
    const first = await store.listDagVersions({ dagId: version.dagId, limit: 2 })
    expect(first.items.map((item) => item.version)).toEqual([3, 2])
    const last = await store.listDagVersions({ dagId: version.dagId, limit: 2, cursor: first.cursor ?? '' })
    expect(last).toMatchObject({ items: [{ version: 1, name: dag.name }], cursor: null })
  })

  test('DAGs are found by a part of their name, with their last run', async () => {
    const { store } = use()
    const { dag, head } = await aRun(store)
    const part = dag.name.slice(6, -2).toUpperCase()
    const { items } = await store.listDags({ limit: 10, search: part })
    expect(items).toMatchObject([{ name: dag.name, lastRun: { id: head.id, state: 'queued' } }])
    const odd = aDag({ name: `50%_\\${randomUUID()}` })
    await store.registerDag(odd)
    expect((await store.listDags({ limit: 10, search: odd.name })).items).toMatchObject([{ lastRun: null }])
    expect((await store.listDags({ limit: 10, search: `5_%${odd.name.slice(3)}` })).items).toEqual([])
  })

  test('of concurrent registrations of one content exactly one is new', async () => {
    const { store } = use()
    const dag = aDag()
    const all = await Promise.all(Array.from({ length: 8 }, () => store.registerDag(dag)))
    expect(all.filter(({ isNew }) => isNew)).toHaveLength(1)
    expect(new Set(all.map(({ version }) => `${version.dagId}/${version.version}`)).size).toBe(1)
  })

  test('concurrent registrations of different contents get versions without gaps', async () => {
    const { store } = use()
    const dag = aDag()
    const all = await Promise.all(
      Array.from({ length: 6 }, () => store.registerDag({ ...dag, contentHash: randomUUID() })),
    )
    const versions = all.map(({ version }) => version.version).toSorted((a, b) => a - b)
    expect(versions).toEqual([1, 2, 3, 4, 5, 6])
  })

  test.each([
    ['no-such-dag', undefined],
    [randomUUID(), undefined],
    ['known', 2],
    ['known', 0],
    ['known', 99_999_999_999],
  ])('finds nothing for %s version %s', async (idOrName, version) => {
    const { store } = use()
    const { version: known } = await store.registerDag(aDag())
    expect(
      await store.findDagVersion({
        idOrName: idOrName === 'known' ? known.name : idOrName,
        ...(version !== undefined && { version }),
      }),
    ).toBeNull()
  })

  test('texts that PostgreSQL cannot hold are stored with a replacement character', async () => {
    const { store } = use()
    const { version } = await store.registerDag(
      aDag({ document: { 'ke\0y': 'nul \0, half \ud83d of a pair, whole 😀, literal \\u0000' } }),
    )
    const found = await store.findDagVersion({ idOrName: version.dagId })
    expect(found?.document).toEqual({
      'ke\ufffdy': 'nul \ufffd, half \ufffd of a pair, whole 😀, literal \\u0000',
    })
  })
}
