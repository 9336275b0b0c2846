import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Celeriac } from '@celeriac/tasks'
import { useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { build } from 'esbuild'
import { expect, onTestFinished, test } from 'vitest'
import { asPacked, root } from '../../support/processes.ts'

const command = join(root, 'apps/cli/bin/celeriac.mjs')
const run = promisify(execFile)

/** Workers get neither a broker nor a prefix: they take both from the application. */
async function setup() {
  const [rabbit, redis] = [await useTestRabbit(), await useTestRedis()]
  const { prefix } = rabbit.topology
  const [jobs, bounded] = [`${prefix}jobs`, `${prefix}bounded`]
  const directory = mkdtempSync(join(tmpdir(), 'celeriac-faults-'))
  const journal = join(directory, 'journal')
  writeFileSync(journal, '')
  const { keyPrefix } = redis
  const app = new Celeriac({
    broker: rabbit.url,
    backend: redis.url,
    prefix,
    keyPrefix,
    defaultQueue: jobs,
    queues: [{ name: bounded, type: 'quorum', deliveryLimit: 1 }],
  })
  onTestFinished(async () => {
    await app.stop()
    await rabbit.remove({ queues: [jobs, bounded], exchanges: [] })
    await rabbit.close()
    await redis.close()
    rmSync(directory, { recursive: true, force: true })
  })
  const env = {
    PATH: process.env['PATH'],
    CELERIAC_DATA_DIR: directory,
    FAULTS_AMQP_URL: rabbit.url,
    FAULTS_REDIS_URL: redis.url,
    FAULTS_PREFIX: prefix,
    FAULTS_KEY_PREFIX: keyPrefix,
    FAULTS_JOURNAL: journal,
  }
  const startWorker = (queue: string, concurrency: number, module = 'test/e2e/tasks/faulty-tasks.js') => {
    const args = ['worker', '--import', module, '-Q', queue, '-c', String(concurrency), '--http-port', '0']
    const child = spawn(process.execPath, [asPacked, command, ...args], { cwd: root, env })
    const worker = { log: '', ended: once(child, 'close') }
    child.stderr.on('data', (text: Buffer) => (worker.log += text.toString()))
    onTestFinished(async () => void (child.kill('SIGKILL'), await worker.ended))
    return worker
  }
  const countMessages = async (queue: string): Promise<number | null> => {
    const channel = await rabbit.connection.createChannel()
    channel.on('error', () => {})
    return channel.checkQueue(queue).then(
      ({ messageCount }) => messageCount,
      () => null,
    )
  }
  const lines = (): string[] => readFileSync(journal, 'utf8').split('\n').filter(Boolean).toSorted()
  return { app, rabbit, jobs, bounded, directory, journal, startWorker, countMessages, lines }
}

/** Wraps the tasks in a module that imports a package behind a symbolic link, as pnpm installs them. */
function writeLinkedModule(directory: string): string {
  const store = join(directory, 'store/node_modules')
  for (const name of ['linked', 'dependency']) mkdirSync(join(store, name), { recursive: true })
  writeFileSync(join(store, 'dependency/index.js'), '')
  writeFileSync(join(store, 'linked/package.json'), '{"type": "module", "main": "index.js"}')
  writeFileSync(join(store, 'linked/index.js'), "import 'dependency'")
  mkdirSync(join(directory, 'node_modules'))
  symlinkSync(join(store, 'linked'), join(directory, 'node_modules/linked'))
  const module = join(directory, 'tasks.mjs')
  writeFileSync(
    module,
    `import 'linked'\nexport * from ${JSON.stringify(join(root, 'test/e2e/tasks/faulty-tasks.js'))}`,
  )
  return module
}

test('busy handlers and stray errors cost neither the worker nor its other tasks', async () => {
  const { app, rabbit, jobs, directory, journal, startWorker, countMessages, lines } = await setup()
  const worker = startWorker(jobs, 2, writeLinkedModule(directory))
  const neighbor = await app.sendTask('wait', ['neighbor'])
  await (await app.sendTask('block')).get()
  await expect((await app.sendTask('float')).get()).rejects.toThrow('nobody awaits this')
  await expect((await app.sendTask('throw-in-callback')).get()).rejects.toThrow('thrown in a callback')
  await (await app.sendTask('throw-later')).get()
  await expect.poll(() => worker.log).toContain('too late')
  await app.sendTask('call-later', ['from a timer'])
  writeFileSync(`${journal}.go`, '')
  await neighbor.get()
  await expect.poll(lines).toEqual(['block', 'from a timer', 'neighbor'])
  expect(worker.log).not.toContain('broker connection lost')
  // The worker has declared only what it uses.
  expect(await countMessages(rabbit.topology.celeryQueue)).toBeNull()
  expect(await countMessages(rabbit.topology.executorQueue('local'))).toBeNull()
})

test.each([
  ['bounded', 1],
  ['jobs', 2],
] as const)(
  'a task that kills workers of the queue %s is parked after %i, and the others run',
  async (name, deaths) => {
    const { app, rabbit, startWorker, countMessages, lines, ...rest } = await setup()
    const queue = rest[name]
    const poison = await app.sendTask('poison', [], {}, { queue })
    for (const line of ['a', 'b', 'c']) await app.sendTask('note', [line], {}, { queue })
    for (let death = 0; death < deaths; death++) await startWorker(queue, 1).ended
    startWorker(queue, 1)
    await expect(poison.get()).rejects.toMatchObject({ name: 'WorkerLostError' })
    await expect.poll(lines).toEqual(['a', 'b', 'c'])
    await expect.poll(() => countMessages(rabbit.topology.deadLetter)).toBe(1)
  },
)

test.each([
  ['cjs', 'program.cjs'],
  ['esm', 'program.mjs'],
] as const)('a program that is bundled as %s calls and runs a task', async (format, name) => {
  const { rabbit, jobs, directory } = await setup()
  const outfile = join(directory, name)
  const contents = `import { Celeriac } from 'celeriac'
    import * as z from 'zod'
    const [broker, prefix, defaultQueue] = process.argv.slice(2)
    const app = new Celeriac({ broker, backend: 'rpc://', prefix, defaultQueue })
    const double = app.task('double', z.tuple([z.number()]), ([x]) => 2 * x)
    app.worker()
      .then(async () => console.log('result: ' + await (await double.delay(21)).get()))
      .finally(() => app.stop())`
  await build({
    stdin: { contents, resolveDir: root },
    bundle: true,
    platform: 'node',
    format,
    outfile,
    logLevel: 'error',
  })
  const args = [outfile, rabbit.url, rabbit.topology.prefix, jobs]
  expect((await run(process.execPath, args, { cwd: directory })).stdout).toContain('result: 42')
})
