import { createTestDatabase, useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { spawn } from 'node:child_process'
import { on, once } from 'node:events'
import { mkdir, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, onTestFinished } from 'vitest'
import { root } from '../support/processes.ts'
import type { Projects } from './project.ts'

/** The process must exit although a delayed call still waits. */
const alone = `
import { Celeriac } from 'celeriac'
import { z } from 'zod'
export const app = new Celeriac({ broker: 'memory://' })
const task = app.task('task', z.tuple([]), () => 'done', { concurrency: { max: 1 } })
await app.worker()
await task.applyAsync({ countdown: 3600 })
console.log(await (await task.delay()).get())
await app.stop()
`

const command = 'node_modules/.bin/celeriac'

const tasks = `
import { Celeriac } from 'celeriac'
import { z } from 'zod'
import { offset } from './offset.ts'

const { BROKER = '', BACKEND = '', PREFIX = '' } = process.env
export const app = new Celeriac({ broker: BROKER, backend: BACKEND, prefix: PREFIX, delayQueueType: 'classic' })
for (const isolation of ['inline', 'thread', 'process'] as const)
  app.task(isolation, z.tuple([z.number()]), ([x]): number => x + offset, { isolation, concurrency: { max: 1 } })
`
const caller = `
import { Celeriac } from 'celeriac'

const { BROKER = '', BACKEND = '', PREFIX = '' } = process.env
const app = new Celeriac({ broker: BROKER, backend: BACKEND, prefix: PREFIX })
for (const name of ['inline', 'thread', 'process']) console.log(await (await app.sendTask(name, [1])).get({ timeout: 120 }))
await app.stop()
`
const typed = `
import { Celeriac } from 'celeriac'
import { createTestQueue } from 'celeriac/testing'
import { z } from 'zod'

interface Order { id: number }
class Entity { id = 1 }
declare const order: Order
const app = new Celeriac({ broker: '' })
const save = app.task('save', z.tuple([]), async (_, task) => (await task.updateState('SAVING', order), new Entity()))
void app.sendTask('save', [order, new Entity()], order)
void save.applyAsync({ args: [order], kwargs: order })
// @ts-expect-error: a map cannot be sent
void app.sendTask('save', [new Map()])
// @ts-expect-error: the types reach the user
void createTestQueue(app).then((queue) => queue.run(save, ['surplus']))
`
const commonJs = `
const { Celeriac } = require('celeriac')
const { createTestQueue } = require('celeriac/testing')
const app = new Celeriac({ broker: 'amqp://unused.invalid' })
const five = app.task('five', require('zod').tuple([]), () => 5)
createTestQueue(app).then(async (queue) => console.log((await queue.run(five, [])).result))
`

/** Without this feature, Node.js chooses the entries that Jest chooses. */
export async function checkCommonJs(projects: Projects, project: string): Promise<void> {
  const args = ['--no-experimental-require-module', '--input-type=commonjs', '-e', commonJs]
  expect((await projects.run(project, process.execPath, args)).stdout).toBe('5\n')
}

/** `project` has the tasks-only package and nothing else. */
export async function checkTasksPackage(projects: Projects, project: string): Promise<void> {
  const { stdout } = await projects.run(project, 'du', ['-sk', 'node_modules'])
  expect(Number.parseInt(stdout) * 1_024).toBeLessThan(20_000_000)
  await checkCommonJs(projects, project)
  await writeFile(join(project, 'alone.mjs'), alone)
  expect(await projects.run(project, process.execPath, ['alone.mjs'])).toMatchObject({
    stdout: 'done\n',
    stderr: expect.stringContaining('nothing survives this process'),
  })
  await writeFile(join(project, 'running.mjs'), alone.replace('await app.stop()', ''))
  await expect(projects.run(project, command, ['worker', '--import', './running.mjs'])).rejects.toThrow(
    'no other process can reach',
  )
  await expect(projects.run(project, command, ['standalone'])).rejects.toThrow('install the full package')

  await mkdir(join(project, 'node_modules', '@types'), { recursive: true })
  for (const name of ['tsx', '@types/node'])
    await symlink(join(root, 'node_modules', name), join(project, 'node_modules', name))
  await writeFile(join(project, 'typed.ts'), typed)
  const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc')
  const flags = '--singleThreaded --strict --noEmit --target es2022 --module nodenext --types node typed.ts'
  await projects.run(project, process.execPath, [compiler, ...flags.split(' ')])

  const [rabbit, database] = [await useTestRabbit(), await createTestDatabase()]
  onTestFinished(async () => void (await Promise.all([rabbit.close(), database.drop()])))
  await projects.run(project, command, ['migrate', '--database-url', database.url])
  await checkWatching(projects, project, {
    BROKER: rabbit.url,
    BACKEND: database.url,
    PREFIX: rabbit.topology.prefix,
  })
}

export async function redisEnvironment(): Promise<Record<string, string>> {
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  const url = `${redis.url}?global_keyprefix=${redis.keyPrefix}`
  return { BROKER: url, BACKEND: url }
}

/** Calls a limited task in each kind of pool, before and after a change to a file that the tasks import. */
export async function checkWatching(
  projects: Projects,
  project: string,
  env: Readonly<Record<string, string>>,
  node = process.execPath,
): Promise<void> {
  const setOffset = (offset: number) =>
    writeFile(join(project, 'offset.ts'), `export const offset: number = ${offset}`)
  await setOffset(1)
  await writeFile(join(project, 'watched.ts'), tasks)
  await writeFile(join(project, 'caller.mjs'), caller)
  const args = 'worker --import ./watched.ts --watch --concurrency 1 --http-port 0'.split(' ')
  const worker = spawn(node, [command, ...args], { cwd: project, env: { ...projects.environment, ...env } })
  const exited = once(worker, 'close')
  let printed = ''
  for (const stream of [worker.stdout, worker.stderr]) stream.on('data', (text) => (printed += text))
  const lines = on(createInterface({ input: worker.stdout }), 'line', { close: ['close'] })
  const callWhenReady = async (): Promise<string> => {
    for (let line = ''; !/^worker \S+ is ready/.test(line);) {
      const next = await lines.next()
      if (next.done === true || String(next.value).includes('Failed running')) throw new Error(printed)
      line = String(next.value)
    }
    return (await projects.run(project, node, ['caller.mjs'], env)).stdout
  }
  try {
    expect(await callWhenReady()).toBe('2\n2\n2\n')
    await setOffset(2)
    expect(await callWhenReady()).toBe('3\n3\n3\n')
    expect(printed).not.toMatch(/lease/)
  } finally {
    worker.kill('SIGTERM')
    await exited
  }
}
