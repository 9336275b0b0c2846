import { execFileSync } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { createPgStore, migrate } from '@celeriac/store'
import { dumpDatabase } from '../../apps/cli/src/backup/postgres-client.ts'
import { withDatabase } from '../../packages/store/src/migration/migrate-target.ts'
import { OwnPostgres } from '../support/own-postgres.ts'
import { runCommand } from '../support/processes.ts'

let postgres: OwnPostgres
let folder: string

function issue(name: string, subject: string, ...more: string[]): void {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${name}.key`]
  const args = ['req', '-x509', ...key, '-subj', `/CN=${subject}`, '-out', `${name}.crt`, ...more]
  execFileSync('openssl', args, { cwd: folder, stdio: 'pipe' })
}
const signedBy = (name: string) => ['-CA', `${name}.crt`, '-CAkey', `${name}.key`]
const read = (name: string) => readFile(join(folder, name), 'utf8')

/** `@` stands for the folder of the certificates. */
const urlOf = (user: string, host: string, query: string): string =>
  `postgres://${user}@${host}:${postgres.port}/postgres?${query.replaceAll('@', `${folder}/`)}`

const isEncrypted = (url: string): Promise<boolean | undefined> =>
  withDatabase({ url }, async (database) => {
    const text = 'select ssl from pg_stat_ssl where pid = pg_backend_pid()'
    return (await database.call<{ ssl: boolean }>({ name: '', text }))[0]?.ssl
  })

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'celeriac-tls-'))
  issue('ca', 'Our authority')
  issue('other', 'Another authority')
  issue('server', 'localhost', ...signedBy('ca'), '-addext', 'subjectAltName=DNS:localhost')
  issue('client', 'certified', ...signedBy('ca'))
  issue('stranger', 'certified', ...signedBy('other'))
  const lock = ['pkey', '-in', 'client.key', '-aes256', '-passout', 'pass:secret', '-out', 'locked.key']
  execFileSync('openssl', lock, { cwd: folder })
  postgres = await OwnPostgres.start()
  for (const user of ['encrypted', 'plain', 'certified']) await postgres.sql(`create user ${user} superuser`)
})
afterEach(() => void vi.unstubAllEnvs())
afterAll(async () => {
  await postgres?.destroy()
  await rm(folder, { recursive: true, force: true })
})

describe('a server without TLS', () => {
  test.each(['', 'sslmode=disable', 'sslmode=allow', 'sslmode=prefer'])('accepts "%s"', async (query) => {
    expect(await isEncrypted(urlOf('postgres', '127.0.0.1', query))).toBe(false)
  })

  test.each(['sslmode=require', 'sslmode=verify-full', 'ssl=true'])('is refused with %s', async (query) => {
    await expect(isEncrypted(urlOf('postgres', '127.0.0.1', query))).rejects.toThrow('does not offer TLS')
  })
})

describe('a server with a private authority', () => {
  beforeAll(async () => {
    const rules = [
      'host all postgres 127.0.0.1/32 trust',
      'hostssl all encrypted 127.0.0.1/32 trust',
      'hostnossl all plain 127.0.0.1/32 trust',
      'hostssl all certified 127.0.0.1/32 cert',
    ]
    await postgres.configure(
      { ssl: 'on', ssl_ca_file: 'ca.crt' },
      {
        'pg_hba.conf': rules.join('\n'),
        'ca.crt': await read('ca.crt'),
        'server.crt': await read('server.crt'),
        'server.key': await read('server.key'),
      },
    )
  })

  const asClient = 'sslmode=verify-full&sslrootcert=@ca.crt&sslcert=@client.crt'

  test.each([
    ['postgres', '127.0.0.1', '', false],
    ['encrypted', '127.0.0.1', '', true],
    ['postgres', '127.0.0.1', 'sslmode=disable', false],
    ['postgres', '127.0.0.1', 'sslmode=allow', false],
    ['encrypted', '127.0.0.1', 'sslmode=allow', true],
    ['postgres', '127.0.0.1', 'sslmode=prefer', true],
    ['plain', '127.0.0.1', 'sslmode=prefer', false],
    ['postgres', '127.0.0.1', 'sslmode=require', true],
    ['postgres', '127.0.0.1', 'sslmode=require&sslrootcert=@ca.crt', true],
    ['postgres', '127.0.0.1', 'sslmode=verify-ca&sslrootcert=@ca.crt', true],
    ['postgres', 'localhost', 'sslmode=verify-full&sslrootcert=@ca.crt', true],
    ['certified', 'localhost', `${asClient}&sslkey=@client.key`, true],
    ['certified', 'localhost', `${asClient}&sslkey=@locked.key&sslpassword=secret`, true],
    ['postgres', 'localhost', 'sslrootcert=@ca.crt', true],
    ['postgres', '127.0.0.1', 'sslmode=no-verify&sslrootcert=@other.crt', true],
    ['postgres', '127.0.0.1', 'sslmode=require&uselibpqcompat=true', true],
  ])('accepts %s at %s with "%s"; encrypted: %s', async (user, host, query, expected) => {
    expect(await isEncrypted(urlOf(user, host, query))).toBe(expected)
  })

  test.each([
    ['postgres', 'localhost', 'sslmode=verify-full', 'certificate is not trusted'],
    ['postgres', 'localhost', 'sslmode=verify-ca', 'certificate is not trusted'],
    ['postgres', 'localhost', 'ssl=true', 'certificate is not trusted'],
    ['postgres', 'localhost', 'sslmode=require&sslrootcert=system', 'certificate is not trusted'],
    ['postgres', 'localhost', 'sslmode=require&sslrootcert=@other.crt', 'certificate is not trusted'],
    ['postgres', '127.0.0.1', 'sslmode=verify-full&sslrootcert=@ca.crt', 'certificate is for another host'],
    ['postgres', '127.0.0.1', 'sslrootcert=@ca.crt', 'certificate is for another host'],
    ['encrypted', 'localhost', 'sslmode=disable', 'no encryption'],
    ['certified', 'localhost', 'sslmode=require', 'requires a valid client certificate'],
    ['certified', 'localhost', 'sslmode=require&sslcert=@stranger.crt&sslkey=@stranger.key', 'unknown ca'],
    ['certified', 'localhost', `${asClient}&sslkey=@stranger.key`, 'key values mismatch'],
    [
      'postgres',
      'localhost',
      'sslmode=require&sslrootcert=@gone.crt',
      'sslrootcert of the database cannot be read',
    ],
  ])('refuses %s at %s with "%s": %s', async (user, host, query, cause) => {
    await expect(isEncrypted(urlOf(user, host, query))).rejects.toMatchObject({
      code: 'STORE_UNAVAILABLE',
      message: expect.stringContaining(cause),
    })
  })

  test('the PGSSL variables apply unless the URL says otherwise', async () => {
    vi.stubEnv('PGSSLMODE', 'verify-full')
    vi.stubEnv('PGSSLROOTCERT', join(folder, 'ca.crt'))
    vi.stubEnv('PGSSLCERT', join(folder, 'client.crt'))
    vi.stubEnv('PGSSLKEY', join(folder, 'client.key'))
    expect(await isEncrypted(urlOf('certified', 'localhost', ''))).toBe(true)
    await expect(isEncrypted(urlOf('certified', '127.0.0.1', ''))).rejects.toThrow('for another host')
    expect(await isEncrypted(urlOf('postgres', 'localhost', 'sslmode=disable'))).toBe(false)
  })

  test('migrate names a refused certificate and what to do', async () => {
    const { code, stderr } = await runCommand(['migrate'], {
      CELERIAC_DATABASE_URL: urlOf('postgres:secret', 'localhost', 'sslmode=verify-full'),
    })
    expect([code, stderr]).toEqual([69, expect.stringMatching(/not trusted[^]*next: set sslrootcert/)])
    expect(stderr).not.toContain('secret')
  })

  test.each(['client.key', 'locked.key&sslpassword=secret'])('pg_dump connects with %s', async (key) => {
    await dumpDatabase(urlOf('certified', 'localhost', `${asClient}&sslkey=@${key}`), join(folder, 'dump'))
    expect(await read('dump')).toMatch(/^PGDMP/)
  })

  test('renewed certificates need no restart', async () => {
    await migrate({ url: postgres.url })
    await writeFile(join(folder, 'trusted.crt'), await read('ca.crt'))
    const store = createPgStore({ url: urlOf('postgres', 'localhost', 'sslrootcert=@trusted.crt') })
    onTestFinished(() => store.stop())
    await store.start()
    issue('renewed', 'localhost', ...signedBy('other'))
    await postgres.configure(
      {},
      { 'server.crt': await read('renewed.crt'), 'server.key': await read('renewed.key') },
    )
    await expect(store.ping()).rejects.toThrow('not trusted')
    await writeFile(join(folder, 'trusted.crt'), await read('other.crt'))
    await expect(store.ping()).resolves.toBeUndefined()
  })
})
