import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises'
import { createServer, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { expect, onTestFinished, test, vi } from 'vitest'
import { bundleCommonJs } from '../../../scripts/bundle-library.mjs'
import { startHeartbeatThread } from '../src/amqp/heartbeat-thread.ts'

const program = join(import.meta.dirname, 'programs/blocked-threads.mjs')

async function makeFolder() {
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'celeriac-threads-')))
  onTestFinished(() => rm(folder, { recursive: true }))
  return folder
}

/** Writes the same program on the compiled modules. */
async function useCompiled() {
  const file = join(await makeFolder(), 'app.mjs')
  const text = (await readFile(program, 'utf8')).replaceAll(
    /'(\S+)\/src\/(\S+)\.ts'/g,
    (_, workspace, name) => JSON.stringify(join(program, '..', workspace, 'dist', `${name}.js`)),
  )
  await writeFile(file, text)
  return [file]
}

async function bundleAsLibrary() {
  const [main] = await useCompiled()
  const library = join(main, '../packages/tasks/dist/library.cjs')
  await symlink(join(import.meta.dirname, '../../../node_modules'), join(main, '../node_modules'))
  await bundleCommonJs(join(main, '..'), undefined, { main, testing: main })
  return ['--eval', 'require(process.argv[1]).main()', library]
}

async function bundle(options) {
  const folder = await makeFolder()
  const outfile = join(folder, options.format === 'esm' ? 'app.mjs' : 'app.cjs')
  await build({
    entryPoints: [program],
    outfile,
    bundle: true,
    minify: true,
    keepNames: true,
    platform: 'node',
    conditions: ['@celeriac/source'],
    // The lease thread needs an installed ioredis.
    define: { 'import.meta.url': JSON.stringify(pathToFileURL(program)) },
    logLevel: 'error',
    ...options,
  })
  return [outfile]
}

test.each([
  ['source under tsx', async () => ['--conditions=@celeriac/source', '--import', 'tsx', program]],
  ['compiled modules', useCompiled],
  ['the CommonJS library', bundleAsLibrary],
  ['a minified ES module', () => bundle({ format: 'esm' })],
  ['minified CommonJS for an old target', () => bundle({ format: 'cjs', target: 'es2016' })],
])('threads reach the broker while the event loop is blocked, from %s', async (_, prepare) => {
  let received = ''
  const server = createServer((socket) =>
    socket.on('error', () => {}).on('data', (bytes) => (received += bytes.toString('latin1'))),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const child = spawn(process.execPath, [...(await prepare()), String(server.address().port)], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const heartbeatFrame = '\x08\0\0\0\0\0\0\xce'
  const redisCommand = /\*\d+\r\n\$/
  await expect.poll(() => received).toContain(heartbeatFrame)
  await expect.poll(() => received).toMatch(redisCommand)
})

test('a socket without a file descriptor is reported, unless heartbeats are off', () => {
  const logger = { warn: vi.fn() }
  for (const heartbeatS of [0, 10]) startHeartbeatThread(new Socket(), heartbeatS, logger)
  expect(logger.warn.mock.calls).toEqual([
    [{ reason: 'the socket has no file descriptor' }, expect.stringContaining('heartbeats cannot be sent')],
  ])
})
