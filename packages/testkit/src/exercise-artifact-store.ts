import type { ArtifactStore } from '@celeriac/artifacts'
import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { beforeEach, expect, test } from 'vitest'

const notFound = { code: 'TASK_ARTIFACT_NOT_FOUND' }

/** The tests that every driver of the ArtifactStore port must pass. `makeStore` returns an empty store for each test. */
export function exerciseArtifactStore(makeStore: () => Promise<ArtifactStore>): void {
  let store: ArtifactStore
  beforeEach(async () => {
    store = await makeStore()
  })
  exerciseObjects(() => store)
  exerciseFolders(() => store)
}

const readText = async (store: ArtifactStore, key: string): Promise<string | undefined> =>
  (await store.get(key))?.toString()

/** Folders end in a slash. */
async function listKeys(store: ArtifactStore, folder: string): Promise<string[]> {
  const keys: string[] = []
  for await (const { key, isFolder } of store.list(folder)) keys.push(isFolder ? `${key}/` : key)
  return keys.toSorted()
}

function exerciseObjects(use: () => ArtifactStore): void {
  test.each(['a', 'runs/读取 1/50%25?#/.x'])(
    'the object %s can be written, replaced and read',
    async (key) => {
      const store = use()
      await store.put(key, 'a longer text')
      await store.put(key, 'é')
      expect(await store.head(key)).toMatchObject({ key, isFolder: false, bytes: 2 })
      expect(await readText(store, key)).toBe('é')
      expect(await readFile(await store.localPath(key), 'utf8')).toBe('é')
    },
  )

  test('a missing object differs from an empty one', async () => {
    const store = use()
    await store.put('a/empty', '')
    expect(await readText(store, 'a/empty')).toBe('')
    for (const key of ['a/none', 'none/none', 'a/empty/none']) {
      expect([await store.head(key), await store.get(key)]).toEqual([null, null])
      await expect(buffer(store.stream(key))).rejects.toMatchObject(notFound)
      await expect(store.localPath(key)).rejects.toMatchObject(notFound)
    }
  })

  test('a range ends at the end of the object, and a stream has all of it', async () => {
    const [store, content] = [use(), randomBytes(600_000)]
    await store.put('a', content)
    for (const [start, length] of [
      [0, 3],
      [5, 0],
      [599_998, 10],
      [700_000, 1],
    ] as const)
      expect(await store.get('a', { start, length })).toEqual(content.subarray(start, start + length))
    expect((await buffer(store.stream('a'))).equals(content)).toBe(true)
  })

  test('of writers that race to create an object exactly one wins', async () => {
    const store = use()
    const won = await Promise.all(Array.from({ length: 8 }, (_, writer) => store.create('a/b', `${writer}`)))
    expect(won.filter(Boolean)).toHaveLength(1)
    expect(await readText(store, 'a/b')).toBe(String(won.indexOf(true)))
    expect(await listKeys(store, 'a')).toEqual(['a/b'])
  })

  test('appended texts are read as one object', async () => {
    const store = use()
    for (const text of ['one\n', 'two\n']) await store.append('a/log', text)
    expect((await store.get('a/log', { start: 2, length: 4 }))?.toString()).toBe('e\ntw')
  })

  test('a copy is independent of its source, and replaces nothing', async () => {
    const store = use()
    await store.put('a/x', 'first')
    expect(await store.copy('a/x', 'b/c/x')).toBe(true)
    await store.put('a/x', 'second')
    expect(await store.copy('a/x', 'b/c/x')).toBe(true)
    await store.delete('a')
    expect(await readText(store, 'b/c/x')).toBe('first')
    expect(await store.copy('a/x', 'b/y')).toBe(false)
  })

  test.each(['', '..', '../a', 'a/../b', '/a', 'a//b', 'a/.', 'a\0'])(
    'the key %j is rejected',
    async (key) => {
      const store = use()
      await store.put('a/x', '')
      for (const call of [
        () => store.get(key),
        () => store.put(key, ''),
        () => store.create(key, ''),
        () => store.append(key, ''),
        () => store.copy('a/x', key),
        () => store.move('a', key),
        () => store.delete(key),
        () => store.draft(key),
      ])
        await expect(call()).rejects.toMatchObject({ code: 'INTERNAL_ERROR' })
    },
  )
}

function exerciseFolders(use: () => ArtifactStore): void {
  test('a listing has the direct children of exactly that folder', async () => {
    const store = use()
    expect(await listKeys(store, '')).toEqual([])
    for (const key of ['a/x', 'a/b/y', 'a/b/z', 'ab/x', 'c']) await store.put(key, '')
    expect(await listKeys(store, '')).toEqual(['a/', 'ab/', 'c'])
    expect(await listKeys(store, 'a')).toEqual(['a/b/', 'a/x'])
    expect([await listKeys(store, 'c'), await listKeys(store, 'none')]).toEqual([[], []])
    expect([(await store.head('a/b'))?.isFolder, await store.get('a/b')]).toEqual([true, null])
  })

  test('a listing of several pages misses nothing while its objects are deleted', async () => {
    const store = use()
    await store.put('x', '')
    for (let index = 0; index < 1_100; index += 1) await store.copy('x', `a/${index}`)
    const seen: string[] = []
    for await (const { key, name } of store.list('a')) {
      seen.push(name)
      await store.delete(key)
    }
    expect([seen.length, new Set(seen).size]).toEqual([1_100, 1_100])
  })

  test('deleting a folder spares keys that only begin like it, and can be repeated', async () => {
    const store = use()
    for (const key of ['a/1/0/x', 'a/1.log', 'a/10/x']) await store.put(key, '')
    for (const key of ['a/1', 'a/1', 'none/x']) await store.delete(key)
    expect(await listKeys(store, 'a')).toEqual(['a/1.log', 'a/10/'])
  })

  test('a folder moves with its content', async () => {
    const store = use()
    await store.put('a/b/x', 'text')
    expect([await store.move('a', 'c/d'), await store.move('a', 'e')]).toEqual([true, false])
    expect([await store.head('a'), await readText(store, 'c/d/b/x')]).toEqual([null, 'text'])
  })

  test('the first published draft stands, and no draft is left behind', async () => {
    const store = use()
    for (const text of ['first', 'second', 'discarded']) {
      const draft = await store.draft(`drafts/${text}`)
      await writeFile(join(draft.path, 'x'), text)
      if (text !== 'discarded') await draft.publish('a/b')
      await draft.discard()
    }
    expect([await readText(store, 'a/b/x'), await listKeys(store, 'drafts')]).toEqual(['first', []])
  })
}
