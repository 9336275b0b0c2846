import { fileUrlOf } from '@celeriac/artifacts'
import { lockDataDir } from '@celeriac/store'
import {
  appendFile,
  link,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  utimes,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { makeBackup, restoreBackup } from '../../src/backup/backup.ts'
import { embeddedCopy } from '../../src/backup/database-copy.ts'
import { libpqAddress } from '../../src/backup/postgres-client.ts'

const quiet = { onStep: () => {}, onFile: () => {} }

async function setup() {
  const root = await mkdtemp(join(tmpdir(), 'celeriac-backup-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const at = (path: string) => join(root, path)
  const write = async (path: string, text = 'x') => {
    await mkdir(dirname(at(path)), { recursive: true })
    await writeFile(at(path), text)
  }
  const filesIn = async (path: string) =>
    (await readdir(at(path), { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .map((entry) => relative(at(path), join(entry.parentPath, entry.name)))
      .toSorted()
  await write('db/table')
  await write('files/datasets/a/data.csv', 'a,b\n1,2\n')
  const installation = { database: embeddedCopy(at('db')), artifactUrl: fileUrlOf(at('files')) }
  return {
    at,
    write,
    filesIn,
    installation,
    backUp: (changes = {}) => makeBackup(at('copy'), { ...installation, ...changes }, quiet),
    restore: (changes = {}) => restoreBackup(at('copy'), { ...installation, ...changes }, quiet),
  }
}

test('the copy has what is finished, continued and removed while the database is dumped', async () => {
  const { at, write, filesIn, installation, backUp } = await setup()
  await write('files/runs/r/读取/1.log.jsonl', 'one\n')
  const dump = async (to: string) => {
    await write('files/runs/r/读取/1/_committed.json')
    await appendFile(at('files/runs/r/读取/1.log.jsonl'), 'two\n')
    await installation.database.dump(to)
    await rm(at('files/datasets/a'), { recursive: true })
  }
  await backUp({ database: { ...installation.database, dump } })
  expect(await filesIn('copy/artifacts')).toEqual([
    'datasets/a/data.csv',
    'runs/r/读取/1.log.jsonl',
    'runs/r/读取/1/_committed.json',
  ])
  expect(await readFile(at('copy/artifacts/runs/r/读取/1.log.jsonl'), 'utf8')).toBe('one\ntwo\n')
  expect((await stat(at('copy'))).mode & 0o777).toBe(0o700)
})

test('unfinished files, columnar copies, prediction logs and attempts that commit after the dump are left out', async () => {
  const { at, write, filesIn, backUp } = await setup()
  await write('files/datasets/.incoming-1/data')
  await write('files/datasets/a/columnar/0f.parquet')
  await write('files/predictions/m/2027-01-01/1.jsonl.gz')
  await write('files/runs/r/1.staging-is-its-name/1/0/.3f2b8c1e-5a4d-4e6f-9b7a-0c1d2e3f4a5b')
  await write('files/runs/r/a/1.staging-ff/0/data')
  await write('files/runs/r/1.staging-is-its-name/1/_committed.json')
  await write('files/runs/r/late/1/_committed.json')
  const tomorrow = new Date(Date.now() + 86_400_000)
  await utimes(at('files/runs/r/late/1/_committed.json'), tomorrow, tomorrow)
  await backUp()
  expect(await filesIn('copy/artifacts')).toEqual([
    'datasets/a/data.csv',
    'runs/r/1.staging-is-its-name/1/_committed.json',
  ])
})

test('outputs that the cache has linked take their space once, in the copy and after a restore', async () => {
  const { at, write, backUp, restore } = await setup()
  await write('files/runs/first', 'table')
  for (const name of ['second', 'third']) await link(at('files/runs/first'), at(`files/runs/${name}`))
  expect(await backUp()).toMatchObject({ files: 5, bytes: 9 + 3 * 5, stored_bytes: 9 + 5 })
  for (const lost of ['db', 'files']) await rm(at(lost), { recursive: true })
  await restore()
  for (const root of ['copy/artifacts', 'files'])
    expect(await stat(at(`${root}/runs/third`))).toMatchObject({ nlink: 3, size: 5 })
})

test('a restore that was interrupted in a file completes it, and keeps other files', async () => {
  const { at, write, filesIn, backUp, restore } = await setup()
  await backUp()
  await rm(at('db'), { recursive: true })
  await write('files/datasets/a/data.csv', 'a,')
  await write('files/datasets/b/data.csv')
  await restore()
  expect(await readFile(at('files/datasets/a/data.csv'), 'utf8')).toBe('a,b\n1,2\n')
  expect(await filesIn('files')).toHaveLength(2)
  expect(await filesIn('db')).toEqual(['table'])
})

test('a backup is refused where it would be wrong, and can be tried again', async () => {
  const { at, installation, backUp } = await setup()
  await expect(makeBackup(at('files/copy'), installation, quiet)).rejects.toThrow('inside the artifact store')
  await expect(backUp({ artifactUrl: fileUrlOf(at('typo')) })).rejects.toThrow('no artifact store')
  await expect(backUp({ database: embeddedCopy(at('typo')) })).rejects.toThrow('holds no installation')
  const lock = await lockDataDir(at('db'))
  await expect(backUp()).rejects.toThrow('is in use')
  await lock.release()
  await backUp()
  await expect(backUp()).rejects.toThrow('is not empty')
})

test('a backup restores to another place', async () => {
  const { at, filesIn, backUp, restore } = await setup()
  await backUp()
  await restore({ database: embeddedCopy(at('other-db')), artifactUrl: fileUrlOf(at('other')) })
  expect(await filesIn('other')).toEqual(['datasets/a/data.csv'])
})

test('a restore is refused over an installation and from a damaged copy', async () => {
  const { write, installation, backUp, restore } = await setup()
  await expect(restore()).rejects.toThrow('not a complete backup')
  await backUp()
  await expect(restore()).rejects.toThrow('never overwrites')
  const database = { ...installation.database, kind: 'postgresql' }
  await expect(restore({ database })).rejects.toThrow('is embedded')
  await write('copy/artifacts/datasets/a/data.csv', 'a,')
  await expect(restore()).rejects.toThrow('2 of 2 files, 3 of 9 bytes')
  await write('copy/backup.json', '{')
  await expect(restore()).rejects.toThrow('is damaged')
})

test.each([
  ['postgres://u:p%40ss@db/c', 'postgres://u@db/c', 'p@ss'],
  ['postgres://u@db/c?password=s&sslmode=no-verify', 'postgres://u@db/c?sslmode=require', 's'],
  ['postgres://db/c?options=-c%20a%3D1', 'postgres://db/c?options=-c%20a%3D1', ''],
])('%s reaches pg_dump without its password', (given, url, password) => {
  expect(libpqAddress(given)).toEqual({ url, password })
})

test('the password of a key is not left in the URL either', () => {
  expect(libpqAddress('postgres://db/c?sslkey=k&sslpassword=a%20b')).toEqual({
    url: 'postgres://db/c?sslkey=k',
    password: '',
    keyPassword: 'a b',
  })
})
