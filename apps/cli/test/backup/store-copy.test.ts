import { fileUrlOf } from '@celeriac/artifacts'
import { existsSync, rmSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { copyObject } from '../../src/backup/object-copy.ts'
import { copyStore } from '../../src/backup/store-copy.ts'
import { StoreMirror } from '../../src/backup/store-mirror.ts'

const token = '0123456789abcdef'

async function setup(...files: string[]) {
  const root = await mkdtemp(join(tmpdir(), 'celeriac-copy-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const at = (path: string) => join(root, path)
  const write = async (path: string, text = 'x') => {
    await mkdir(dirname(at(path)), { recursive: true })
    await writeFile(at(path), text)
    // As if the clock of this store were behind.
    await utimes(at(path), 1, 1)
  }
  for (const file of files) await write(`from/${file}`)
  return {
    at,
    write,
    read: (path: string) => readFile(at(path), 'utf8'),
    copied: async () =>
      (await readdir(at('to'), { recursive: true, withFileTypes: true }))
        .filter((entry) => entry.isFile())
        .map((entry) => relative(at('to'), join(entry.parentPath, entry.name)))
        .toSorted(),
    copy: (options = {}, from = 'from', to = 'to') =>
      copyStore(fileUrlOf(at(from)), fileUrlOf(at(to)), {
        checksum: false,
        onStep() {},
        onFile() {},
        ...options,
      }),
  }
}

test('both layouts are copied, without unfinished uploads and outputs', async () => {
  const whole = [
    'cache/v2/ab',
    'datasets/a/data.csv',
    'runs/r/s3/1.log/100.jsonl',
    `runs/r/s3/1/${token}/0/table`,
    'runs/r/s3/1/_committed.json',
    'runs/r/读取 %41/1/0/table',
    'runs/r/读取 %41/1/_committed.json',
  ]
  const unfinished = [
    'datasets/.incoming-1/data',
    'datasets/a.removing/1',
    'datasets/a/columnar/0f.parquet',
    '.probe/1',
    'runs/r/a/1.staging-ff/0/table',
    `runs/r/a/2/${token}/0/table`,
  ]
  const { copy, copied, read } = await setup(...whole, ...unfinished)
  expect(await copy()).toMatchObject({ copied: { files: 7, bytes: 7 }, unchanged: { files: 0 } })
  expect(await copied()).toEqual(['.store-id', ...whole])
  expect(await read('to/.store-id')).toBe(await read('from/.store-id'))
})

test('another pass catches up with logs and pointers, and only --checksum reads the rest', async () => {
  const { copy, write, read } = await setup(
    'cache/v2/ab',
    'runs/r/a/1.log.jsonl',
    'runs/r/b/1.log.jsonl',
    'datasets/a/data.csv',
  )
  await copy()
  await write('from/cache/v2/ab', 'y')
  await write('from/runs/r/a/1.log.jsonl', 'xy')
  await write('to/runs/r/b/1.log.jsonl', 'x and more')
  await write('to/datasets/a/data.csv', '!')
  expect(await copy()).toMatchObject({ copied: { files: 2 }, unchanged: { files: 2 } })
  expect([await read('to/cache/v2/ab'), await read('to/runs/r/a/1.log.jsonl')]).toEqual(['y', 'xy'])
  expect(await copy({ checksum: true })).toMatchObject({ copied: { files: 1 } })
  expect([await read('to/datasets/a/data.csv'), await read('to/runs/r/b/1.log.jsonl')]).toEqual([
    'x',
    'x and more',
  ])
})

test('a copy that fails in an output has no marker for it, and is resumed', async () => {
  const { at, copy, write } = await setup('runs/r/a/1.log.jsonl')
  await copy()
  for (const name of ['_committed.json', '0/table']) await write(`from/runs/r/a/1/${name}`)
  await write('to/runs/r/a/1/0', 'a file in place of the folder')
  await expect(copy()).rejects.toThrow('cannot copy runs/r/a/1/0/table')
  expect(existsSync(at('to/runs/r/a/1/_committed.json'))).toBe(false)
  await rm(at('to/runs/r/a/1/0'))
  expect(await copy()).toMatchObject({ copied: { files: 2 }, unchanged: { files: 1 } })
})

test('an output that is deleted during the copy gets no marker', async () => {
  const parts = Array.from({ length: 20 }, (_, index) => `runs/r/a/1/0/${index}`)
  const { at, copy } = await setup(...parts, 'runs/r/a/1/_committed.json')
  await copy({ onFile: () => rmSync(at('from/runs/r/a/1/0'), { recursive: true, force: true }) })
  expect(existsSync(at('to/runs/r/a/1/_committed.json'))).toBe(false)
})

test('a backup leaves out attempts that commit after it began', async () => {
  const attempt = (id: string) => [`runs/r/${id}/1/${token}/0/table`, `runs/r/${id}/1/_committed.json`]
  const { at, copied } = await setup(...attempt('early'), ...attempt('late'))
  await utimes(at('from/runs/r/late/1/_committed.json'), 3, 3)
  await new StoreMirror(fileUrlOf(at('from')), fileUrlOf(at('to')), { committedBy: 2_000, onFile() {} }).run()
  expect(await copied()).toEqual(attempt('early'))
})

test('an object that the target damages is reported and removed', async () => {
  const deleted: string[] = []
  const from = { stream: () => [Buffer.from('right')] }
  const to = {
    upload: async (_key, content) => {
      for await (const _ of content);
    },
    stream: () => [Buffer.from('wrong')],
    deleteObjects: async (keys) => void deleted.push(...keys),
  }
  await expect(copyObject({ from, to } as never, 'a', 5)).rejects.toThrow('other content')
  expect(deleted).toEqual(['a'])
})

test('a missing source, nested stores and the store of another installation are refused', async () => {
  const { at, copy, write } = await setup('datasets/a/data.csv')
  await symlink(at('from'), at('link'))
  await write('other/.store-id', 'other')
  await write('older/runs/r/a/1.log.jsonl')
  await expect(copy({}, 'typo')).rejects.toThrow('no artifact store')
  for (const to of ['from', 'from/new', 'link/new', ''])
    await expect(copy({}, 'from', to)).rejects.toThrow('inside the other')
  for (const to of ['other', 'older'])
    await expect(copy({}, 'from', to)).rejects.toThrow('another installation')
  expect(await readdir(at('older'))).toEqual(['runs'])
  await expect(copy({}, 'from', 'from-here')).resolves.toMatchObject({ copied: { files: 1 } })
})
