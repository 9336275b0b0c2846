/** A team runs schedules, retries failures and watches the backlog with the tasks-only package, through kills and a deploy. */
import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { CeleriacOptions } from '@celeriac/queue'
import { expect, onTestFinished } from 'vitest'
import { usePostgresUrl, useRabbitBroker } from '../durable/servers.ts'
import { freePort } from '../support/processes.ts'
import { TaskFleet } from '../support/task-fleet.ts'
import type { Projects } from './project.ts'
import { redisEnvironment } from './tasks-package.ts'

const command = 'node_modules/.bin/celeriac'
const tasks = ['--import', './operated-tasks.mjs']
const schedules = Array.from({ length: 10 }, (_, index) => `tick${index}`)
const orders = 30
const password = 'correct-horse-battery'

interface Team {
  readonly fleet: TaskFleet
  /** Runs the body of a function that has `app`, in a program of the project. */
  readonly evaluate: (code: string) => Promise<unknown>
  readonly celeriac: (...args: string[]) => Promise<string>
}

/** Both kinds of servers run side by side, because most of the time is spent waiting. */
export async function checkOperating(projects: Projects, project: string): Promise<void> {
  await copyFile(join(import.meta.dirname, 'operated-tasks.mjs'), join(project, 'operated-tasks.mjs'))
  const onRedis = { broker: (await redisEnvironment())['BROKER']! }
  const onRabbit = { ...(await useRabbitBroker()), backend: await usePostgresUrl() }
  const ends = await Promise.allSettled(
    [onRedis, onRabbit].map((servers) => operate(createTeam(projects, project, servers), servers)),
  )
  for (const [index, end] of ends.entries())
    if (end.status === 'rejected')
      throw new Error(`on ${['Redis', 'RabbitMQ'][index]}`, { cause: end.reason })
}

function createTeam(projects: Projects, project: string, servers: CeleriacOptions): Team {
  const env = { APP_OPTIONS: JSON.stringify(servers), VERSION: '1' }
  const fleet = new TaskFleet([command, 'worker', ...tasks, '-c', '3'], project, {
    ...projects.environment,
    ...env,
  })
  onTestFinished(({ task }) => fleet.close(task.result?.state === 'fail'))
  const run = async (file: string, args: string[]) => (await projects.run(project, file, args, env)).stdout
  return {
    fleet,
    celeriac: (...args) => run(command, [...args, ...tasks]),
    async evaluate(code) {
      const program = `import { app } from './operated-tasks.mjs'
        console.log(JSON.stringify((await (async () => { ${code} })()) ?? null))
        await app.stop()`
      return JSON.parse(await run(process.execPath, ['--input-type=module', '-e', program]))
    },
  }
}

async function operate(team: Team, { broker, prefix = '' }: CeleriacOptions): Promise<void> {
  const { fleet, evaluate, celeriac } = team
  const readGauges = (text: string) => parseGauges(text, `${prefix}celery`)
  const sentAt = Date.now()
  const { id, metrics } = await evaluate(`
    const { id } = await app.sendTask('onboard')
    for (let order = 0; order < ${orders}; order++) await app.sendTask('charge', [], { order, password: '${password}' })
    return { id, metrics: await app.metrics() }`)
  const { age, ...backlog } = readGauges(metrics)
  expect(backlog).toMatchObject({ depth: orders + 1, consumers: 0 })
  if ((broker as string).startsWith('redis'))
    expect(age).toBeLessThanOrEqual((Date.now() - sentAt) / 1_000 + 1)
  else expect(age).toBeUndefined()

  const port = await freePort()
  await Promise.all([fleet.start({ CELERIAC_HTTP_PORT: port }), fleet.start(), fleet.start()])
  await fleet.until(async () => {
    expect(fleet.read('failed').length + fleet.read('charged').length).toBe(orders)
    const served = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
    expect(readGauges(served)).toMatchObject({ consumers: 3, waiting: 1 })
  }, 500)

  await killWhileFiring(fleet)
  await killWhileFiring(fleet)
  fleet.env['VERSION'] = '2'
  for (const worker of fleet.workers.slice())
    await Promise.all([fleet.stop(worker, 'SIGTERM'), fleet.start()])
  await checkDueTimes(fleet, Date.now())

  // Schedules cost processor time every second, and the rest needs none.
  const stopWorkers = () => Promise.all(fleet.workers.map((worker) => fleet.stop(worker, 'SIGTERM')))
  await stopWorkers()
  await fleet.start({ VERSION: '3' })
  await checkFailures(team)
  expect(await celeriac('task', 'show', id)).toMatch(/create[^]*form|form[^]*create/)
  await celeriac('task', 'emit', 'form', '{"plan":"pro"}')
  expect(await evaluate(`return app.result('${id}').get({ timeout: 120 })`)).toEqual({
    form: { plan: 'pro' },
    score: 42,
  })
  expect(fleet.read('created')).toHaveLength(1)

  await stopWorkers()
  await fleet.until(async () => {
    expect(readGauges(await evaluate('return app.metrics()'))).toMatchObject({ consumers: 0, waiting: 0 })
  }, 2_000)
}

function parseGauges(text: string, queue: string) {
  const lines = text.split('\n').filter((line) => line.includes(`queue="${queue}"`))
  const read = (name: string): number | undefined => {
    const line = lines.find((each) => each.startsWith(`celeriac_${name}{`))
    return line === undefined ? undefined : Number(line.split(' ').at(-1))
  }
  return {
    depth: read('task_queue_messages'),
    consumers: read('task_queue_consumers'),
    age: read('task_queue_oldest_age_seconds'),
    waiting: read('task_queue_sleeping'),
  }
}

/** When the first call of a due time starts, the other schedules are still being fired. */
async function killWhileFiring(fleet: TaskFleet): Promise<void> {
  const now = Date.now()
  const findNext = () => fleet.read('fired').find(({ due }) => due > now)
  await fleet.until(() => expect(findNext()).toBeDefined(), 5)
  await fleet.stop(
    fleet.workers.find(({ child }) => child.pid === findNext()!.pid)!,
    'SIGKILL',
  )
  await fleet.start()
}

async function checkFailures({ fleet, evaluate, celeriac }: Team): Promise<void> {
  const failed = fleet.read('failed')
  const list = () =>
    evaluate('const all = []; for await (const each of app.failures()) all.push(each); return all')
  const [listed, printed] = [await list(), await celeriac('task', 'list', '--json')]
  expect(listed).toHaveLength(orders / 3)
  for (const { id, order } of failed) {
    const error = { message: `order ${order} was declined` }
    expect(listed.find((each) => each.id === id)).toMatchObject({ task: 'charge', error })
    expect(printed).toContain(id)
  }
  expect(JSON.stringify(listed) + printed).not.toContain(password)

  await celeriac('task', 'retry', failed[0]!.id)
  await evaluate("for await (const failure of app.failures({ task: 'charge' })) await failure.retry()")
  const readCharged = () =>
    fleet
      .read('charged')
      .map(({ order }) => order)
      .toSorted((a, b) => a - b)
  await fleet.until(() => expect(readCharged()).toEqual([...Array(orders).keys()]))
  expect(await list()).toEqual([])
}

async function checkDueTimes(fleet: TaskFleet, deployedAt: number): Promise<void> {
  const readDueTimes = (event: string, name: string): number[] =>
    fleet.read(event).flatMap((line) => (line.name === name ? [line.due] : []))
  const kills = fleet.read('killed')
  for (const name of schedules) {
    const first = Math.min(...readDueTimes('fired', name))
    expect(first).toBeLessThan(kills[0]!.at)
    const length = Math.max(10, Math.ceil((deployedAt - first) / 1_000) + 3)
    const expected = Array.from({ length }, (_, index) => first + index * 1_000)
    await fleet.until(() => {
      const finished = new Set(readDueTimes('finished', name))
      expect(
        expected.filter((due) => !finished.has(due)),
        `due times that ${name} missed`,
      ).toEqual([])
    }, 500)
  }
  expect(readDueTimes('fired', 'removed')).not.toEqual([])
  expect(readDueTimes('fired', 'removed').filter((due) => due > deployedAt)).toEqual([])

  const firings = fleet.read('fired')
  for (const again of firings) {
    const first = firings.find(({ name, due }) => name === again.name && due === again.due)!
    if (first === again) continue
    expect(again.id).toBe(first.id)
    const followsKill = kills.some(({ at }) => again.due <= at && at <= again.at)
    expect(followsKill, `${again.name} repeated ${again.due} without a kill`).toBe(true)
  }
}
