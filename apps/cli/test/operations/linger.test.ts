/** `test/e2e/cli/lingering-platform.slow.ts` has the same cases with real commands on a terminal. */
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { callIdlePlatform, idleNotePath } from '@celeriac/runtime/idle-platform'
import { lockDataDir } from '@celeriac/store'
import { FakeClock } from '@celeriac/testkit'
import { Linger } from '../../src/services/linger.ts'

let dataDir: string
const at = (name) => join(dataDir, name)
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'celeriac-linger-'))
  mkdirSync(at('pglite'))
  for (const name of ['pglite/PG_VERSION', 'token.server']) writeFileSync(at(name), '')
})
afterEach(() => rmSync(dataDir, { recursive: true }))

async function startIdle() {
  const platform = { clock: new FakeClock(), inputs: 'first', end: null }
  const linger = new Linger({
    dataDir,
    clock: platform.clock,
    url: () => 'http://127.0.0.1:22001',
    describeInputs: async () => platform.inputs,
    stop: () => (platform.end ??= 'stopped'),
    abandon: () => (platform.end ??= 'abandoned'),
  })
  onTestFinished(() => linger.stop().then(() => linger.close()))
  const [input, output] = [new PassThrough(), new PassThrough()]
  linger.serve(input, output)
  input.write('key mine\n')
  await once(input, 'resume')
  linger.recordInputs()
  await linger.start()
  input.end('stay 60\n')
  await once(output, 'data')
  return Object.assign(platform, { linger })
}

function send(line) {
  const socket = connect(readFileSync(idleNotePath(dataDir), 'utf8'))
  onTestFinished(() => void socket.destroy())
  socket.write(`${line}\n`)
}

test('an idle platform hides its address, serves one command at a time, and stops a whole stay after the last', async () => {
  const platform = await startIdle()
  expect(existsSync(at('token.server'))).toBe(false)
  platform.clock.advance(59_000)
  const holder = (await callIdlePlatform(dataDir, 'mine')).resume()
  expect(readFileSync(at('token.server'), 'utf8')).toContain(':22001')
  for (const key of ['mine', 'stop']) expect(await callIdlePlatform(dataDir, key)).toBe('unavailable')
  platform.linger.tryLog('staying\nwords\n')
  expect(String(await once(holder, 'data'))).toBe('log staying\nlog words\n')
  platform.clock.advance(120_000)
  holder.write('stay 60\n')
  await once(holder, 'data')
  await once(holder.end(), 'close')
  platform.clock.advance(59_000)
  expect(platform.end).toBeNull()
  platform.clock.advance(1_000)
  expect(platform.end).toBe('stopped')
})

test.each(
  Object.entries({
    'a command with another key': () => send('other'),
    'changed code or settings': (platform) => ((platform.inputs = 'second'), send('mine')),
    'a holder that dies': async () => (await callIdlePlatform(dataDir, 'mine')).destroy(),
  }),
)('%s stops it', async (_, act) => {
  const platform = await startIdle()
  await act(platform)
  await expect.poll(() => platform.end).toBe('stopped')
})

test('it ends without another write when its database is replaced, even by a copy', async () => {
  const platform = await startIdle()
  cpSync(at('pglite'), at('copy'), { recursive: true })
  rmSync(at('pglite'), { recursive: true })
  cpSync(at('copy'), at('pglite'), { recursive: true })
  platform.clock.advance(100)
  expect(platform.end).toBe('abandoned')
})

test('the lock of the database waits for an idle platform to stop', async () => {
  const held = await lockDataDir(at('pglite'))
  const server = createServer((socket) => void held.release().then(() => socket.resume().end()))
  onTestFinished(() => void server.close())
  await once(server.listen(at('idle.sock')), 'listening')
  writeFileSync(idleNotePath(dataDir), at('idle.sock'))
  await expect(lockDataDir(at('pglite'))).resolves.toBeDefined()
})
