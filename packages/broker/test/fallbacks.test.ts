import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { buildTopology, createAmqpBroker } from '@celeriac/broker'
import { createLogger } from '@celeriac/runtime'
import { build } from 'esbuild'
import { expect, onTestFinished, test } from 'vitest'

test.each([
  ['amqp', false],
  ['amqps', true],
])('a worker logs that it has no heartbeat thread only with TLS: %s', (scheme, isLogged) => {
  let log = ''
  const logger = createLogger({
    service: 'test',
    level: 'info',
    destination: { write: (line) => (log += line) },
  })
  createAmqpBroker({
    url: `${scheme}://127.0.0.1`,
    topology: buildTopology(),
    name: 'test',
    logger,
    mayBlockEventLoop: true,
  })
  expect(log.includes('the heartbeat thread is off')).toBe(isLogged)
})

test('a bundle without the files of the drivers logs what it cannot do', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'celeriac-fallbacks-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const contents = `
    import { createServer } from 'node:net'
    import { parseBrokerUrls } from '../src/amqp/broker-url.ts'
    import { openConnection } from '../src/amqp/open-connection.ts'
    import { LeaseThread } from '../src/redis/lease-thread.ts'
    new LeaseThread({ logger: console })
    const server = createServer(() => process.exit()).listen(0, '127.0.0.1', () => {
      const [address] = parseBrokerUrls('amqp://127.0.0.1:' + server.address().port, 10)
      openConnection(address, 'test', new AbortController().signal, console)
    })`
  const outfile = join(folder, 'app.cjs')
  await build({
    stdin: { contents, resolveDir: import.meta.dirname },
    outfile,
    bundle: true,
    platform: 'node',
    conditions: ['@celeriac/source'],
    logLevel: 'error',
  })
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [outfile])
  expect(stdout).toContain("amqplib's files were not found")
  expect(stderr).toContain('the lease cannot be renewed')
})
