import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startHttpServer } from '@celeriac/runtime'
import { needs } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { createDriver } from '../../src/dc/create-driver.ts'
import { platformsSetting, type JobPlatform } from '../../src/dc/platforms.ts'

let folder: string

function issue(name: string, options: readonly string[] = []): void {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${name}.key`]
  const request = ['req', '-x509', ...key, '-subj', `/CN=${name}`, '-out', `${name}.pem`, ...options]
  execFileSync('openssl', request, { cwd: folder, stdio: 'pipe' })
}

beforeAll(async () => {
  needs('OpenSSL')
  folder = await mkdtemp(join(tmpdir(), 'celeriac-tls-'))
  for (const name of ['ca', 'other-ca']) issue(name)
  for (const [name, host] of Object.entries({ right: 'IP:127.0.0.1', misnamed: 'DNS:livy.test' }))
    issue(name, ['-CA', 'ca.pem', '-CAkey', 'ca.key', '-addext', `subjectAltName=${host}`])
})
afterAll(() => rm(folder, { recursive: true }))

async function serve(certificate: string): Promise<number> {
  const [key, cert] = await Promise.all(
    ['key', 'pem'].map((ending) => readFile(join(folder, `${certificate}.${ending}`))),
  )
  const version = { version: '1', ray_version: '1' }
  const server = createServer({ key, cert }, (_, response) => void response.end(JSON.stringify(version)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

function describePlatform(kind: string, port: number, caFile?: string): Promise<string> {
  const fields = { url: `https://127.0.0.1:${port}`, ...(caFile && { ca_file: join(folder, caFile) }) }
  return createDriver(platformsSetting().parse({ [kind]: fields })[0] as JobPlatform).describe()
}

test.each([
  ['livy', 'Livy 1'],
  ['ray', 'Ray 1'],
])('%s is reached with the certificate of a private authority', async (kind, described) => {
  expect(await describePlatform(kind, await serve('right'), 'ca.pem')).toBe(described)
})

test.each([
  ['right', undefined, /unable to verify.*set "ca_file"/],
  ['right', 'other-ca.pem', /unable to verify.*set "ca_file"/],
  ['misnamed', 'ca.pem', /does not match.*use a host name/],
  ['right', 'missing.pem', /missing\.pem, cannot be read \(ENOENT\)/],
  ['right', 'ca.key', /holds no certificate/],
])(
  'the certificate %s with ca_file %s is a fault of the configuration, not an outage',
  async (name, caFile, message) => {
    await expect(describePlatform('livy', await serve(name), caFile)).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      message: expect.stringMatching(message),
    })
  },
)

test('the certificate of the authority may be saved as UTF-16', async () => {
  const text = await readFile(join(folder, 'ca.pem'), 'utf8')
  await writeFile(join(folder, 'utf16.pem'), `\uFEFF${text}`, 'utf16le')
  expect(await describePlatform('livy', await serve('right'), 'utf16.pem')).toBe('Livy 1')
})

test('https to a port without TLS is not an outage', async () => {
  const server = await startHttpServer((_, response) => void response.end(), {
    host: '127.0.0.1',
    port: 0,
    graceMs: 0,
  })
  onTestFinished(() => server.stop())
  await expect(describePlatform('livy', server.port)).rejects.toThrow('does not speak TLS')
})
