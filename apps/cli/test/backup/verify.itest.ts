import { fileUrlOf } from '@celeriac/artifacts'
import { copyEmbeddedDatabase, createTestDatabase, needs } from '@celeriac/testkit'
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { makeBackup, restoreBackup, verifyBackup } from '../../src/backup/backup.ts'
import { embeddedCopy, postgresCopy } from '../../src/backup/database-copy.ts'

const quiet = { onStep: () => {}, onFile: () => {} }

async function setup() {
  const root = await mkdtemp(join(tmpdir(), 'celeriac-verify-test-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const at = (path: string) => join(root, path)
  for (const folder of ['files', 'bin']) await mkdir(at(folder))
  await writeFile(at('files/data.csv'), 'a\n1\n')
  const artifactUrl = fileUrlOf(at('files'))
  const onPostgres = async (isMigrated = true) => {
    needs('pg_dump')
    const created = await createTestDatabase({ isMigrated })
    const { url, sql } = created
    onTestFinished(() => created.drop())
    return { database: postgresCopy(url), artifactUrl, sql }
  }
  /** Puts a shell script in front of the real pg_restore, which it can call as $REAL. */
  const wrapPgRestore = async (script: string) => {
    needs('pg_dump')
    const real = execFileSync('sh', ['-c', 'command -v pg_restore'], { encoding: 'utf8' }).trim()
    await writeFile(at('bin/pg_restore'), `#!/bin/sh\nREAL='${real}'\n${script}\n`, { mode: 0o755 })
    vi.stubEnv('PATH', `${at('bin')}:${process.env['PATH']}`)
    onTestFinished(() => void vi.unstubAllEnvs())
  }
  return { at, artifactUrl, onPostgres, wrapPgRestore }
}

test('an embedded backup verifies until one of its files changes', async () => {
  const { at, artifactUrl } = await setup()
  await copyEmbeddedDatabase(at('db'))
  const installation = { database: embeddedCopy(at('db')), artifactUrl }
  await makeBackup(at('copy'), installation, quiet)
  expect(await verifyBackup(at('copy'), installation, quiet)).toMatchObject({ verified: true })
  await writeFile(at('copy/artifacts/data.csv'), 'a\n2\n')
  await expect(verifyBackup(at('copy'), installation, quiet)).rejects.toThrow('data.csv has changed')
})

test('a backup does not verify if it lacks the file of a data set', async () => {
  const { at, artifactUrl, onPostgres } = await setup()
  const source = await onPostgres()
  await source.sql(
    `insert into datasets (id, name, format, uri, bytes, sha256, rename, columns, created_at)
     values (1, 'a', 'csv', $1, 4, repeat('0', 64), '{}', '[]', now())`,
    [`${artifactUrl}/data.csv`],
  )
  await makeBackup(at('whole'), source, quiet)
  expect(await verifyBackup(at('whole'), source, quiet)).toMatchObject({
    verified: true,
    dumped_by: expect.stringContaining('pg_dump'),
  })
  await rm(at('files/data.csv'))
  await makeBackup(at('lacking'), source, quiet)
  await expect(verifyBackup(at('lacking'), source, quiet)).rejects.toThrow(`such as ${artifactUrl}/data.csv`)
})

test('a client that sends a setting unknown to the server still restores', async () => {
  const { at, onPostgres, wrapPgRestore } = await setup()
  const [source, target] = [await onPostgres(), await onPostgres(false)]
  const text = 'SET transaction_timeout = 0;'
  await source.sql(`create table notes as select '${text}'::text as text`)
  await makeBackup(at('copy'), source, quiet)
  // This is how pg_restore 17 and later behaves with an older server.
  await wrapPgRestore(`case "$*" in *--dbname*) echo 'unrecognized configuration parameter "transaction_timeout"' >&2; exit 1;; esac
    echo '${text}'; "$REAL" "$@" | sed '1,30{/transaction_timeout/d;}'`)
  await restoreBackup(at('copy'), target, quiet)
  expect(await target.sql('select text from notes')).toEqual([{ text }])
})

test('a backup that the installed pg_restore cannot read is refused, with both clients named', async () => {
  const { at, onPostgres, wrapPgRestore } = await setup()
  await wrapPgRestore(`[ "$1" = --version ] && exec echo 'pg_restore (PostgreSQL) 9.6'
    echo 'unsupported version (1.16) in file header' >&2; exit 1`)
  await expect(makeBackup(at('copy'), await onPostgres(), quiet)).rejects.toThrow(
    /9\.6 cannot read the dump of pg_dump/,
  )
  expect(await readdir(at('copy'))).toEqual([])
})
