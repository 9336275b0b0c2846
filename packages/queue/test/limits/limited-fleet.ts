import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { createTestDatabase, TcpProxy, useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { expect, onTestFinished } from 'vitest'
import { bundlePrograms } from '../bundle-programs.ts'
import { aFile, untilReady } from '../worker/plain/typescript-children.ts'
import { createFleetApp, monotonicMs, perSecond } from './fleet-tasks.mjs'

interface Mark {
  readonly task: string
  readonly key: string
  readonly id: string
  readonly event: 'start' | 'end'
  readonly pid: number
  readonly at: number
}

export type FleetKind = 'Redis' | 'PostgreSQL' | 'Redis alone'

export const times = <Item>(count: number, make: (index: number) => Item): Item[] =>
  Array.from({ length: count }, (_, index) => make(index))

async function openServers(kind: FleetKind): Promise<Record<string, string>> {
  if (kind === 'Redis alone') {
    const redis = await useTestRedis()
    onTestFinished(() => redis.close())
    return { broker: `${redis.url}?global_keyprefix=${redis.keyPrefix}` }
  }
  const rabbit = await useTestRabbit()
  onTestFinished(() => rabbit.close())
  const broker = { broker: rabbit.url, prefix: rabbit.topology.prefix }
  if (kind === 'PostgreSQL') {
    const database = await createTestDatabase()
    onTestFinished(() => database.drop())
    return { ...broker, backend: database.url }
  }
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  return { ...broker, backend: redis.url, keyPrefix: redis.keyPrefix }
}

/** Worker processes that can be killed, and the journal of what they ran. */
export async function limitedFleet(
  kind: FleetKind,
  size: number,
  { limitLease = 4, isProxied = false } = {},
) {
  const bundle = bundlePrograms(path.join(import.meta.dirname, 'fleet-worker.mjs'))
  onTestFinished(bundle.remove)
  const servers = await openServers(kind)
  const link = isProxied ? await TcpProxy.before(servers.backend ?? servers.broker) : null
  onTestFinished(() => link?.proxy.close())
  const settings = { options: { ...servers, limitLease, limitStore: link?.url }, journal: aFile() }
  writeFileSync(settings.journal, '')
  const tasks = createFleetApp(settings)
  onTestFinished(() => tasks.app.stop())
  const workers = new Map<number, ChildProcess>()
  const killedAt = new Map<number, number>()

  const kill = async (pid: number): Promise<void> => {
    const child = workers.get(pid)
    if (child === undefined || !workers.delete(pid) || child.exitCode !== null) return
    const exited = once(child, 'exit')
    child.kill('SIGKILL')
    killedAt.set(pid, monotonicMs())
    await exited
  }
  onTestFinished(async () => void (await Promise.all([...workers.keys()].map(kill))))
  const addWorker = async (): Promise<void> => {
    const child = fork(bundle.paths[0], [JSON.stringify(settings)], { execArgv: [] })
    workers.set(child.pid, child)
    await untilReady(child)
  }
  await Promise.all(times(size, addWorker))

  const readMarks = (task: string): Mark[] =>
    readFileSync(settings.journal, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Mark)
      .filter((mark) => mark.task === task)

  /** A run that did not end lasted until its worker was killed. */
  const readRuns = (task: string) => {
    const runs: (Mark & { endedAt: number })[] = []
    for (const mark of readMarks(task)) {
      if (mark.event === 'start') runs.push({ ...mark, endedAt: killedAt.get(mark.pid) ?? Infinity })
      else runs.findLast(({ id, pid }) => id === mark.id && pid === mark.pid).endedAt = mark.at
    }
    return runs.toSorted((left, right) => left.at - right.at)
  }
  const measureOverlap = (task: string): number => {
    const runs = readRuns(task)
    const counts = runs.map(({ key, at }) =>
      runs.filter((run) => run.key === key && run.at <= at && at < run.endedAt),
    )
    return Math.max(...counts.map(({ length }) => length))
  }
  /** Kills a worker while it runs this task. */
  const killDuring = async (task: string): Promise<void> => {
    let pid = 0
    const find = (): number => (pid = readRuns(task).find(({ endedAt }) => endedAt === Infinity)?.pid ?? 0)
    await expect.poll(find, { interval: 10, timeout: 60_000 }).not.toBe(0)
    await kill(pid)
  }
  return { ...tasks, proxy: link?.proxy, addWorker, killDuring, killedAt, readRuns, measureOverlap }
}

export async function getAll(results): Promise<string[]> {
  const values: string[] = []
  for (const result of results) values.push(await result.get())
  return values
}

/** Runs every kind of limit at once on four workers, and kills some of them while they hold leases. */
export async function exerciseFleet(kind: FleetKind, { rounds }: { readonly rounds: number }): Promise<void> {
  const fleet = await limitedFleet(kind, 4)
  const { app, paired, paced, unique, debounced } = fleet
  for (let round = 0; round < rounds; round++) {
    if (round > 0) await Promise.all(times(2, fleet.addWorker))
    const duplicates = await app.applyMany(times(24, (n) => unique.si(`${round}/${n % 4}`, 500)))
    const burst = await app.applyMany(times(10, () => debounced.si(`${round}`, 0)))
    await fleet.killDuring('unique')
    const others = await app.applyMany([
      ...times(90, (n) => paired.si(`key${n % 3}`, 100)),
      ...times(80, () => paced.si('api', 0)),
    ])
    // A worker that is killed with a lease of every key could leave one place for each until the calls have ended.
    await expect.poll(() => fleet.measureOverlap('paired'), { interval: 10, timeout: 60_000 }).toBe(2)
    await fleet.killDuring('paired')

    expect(await getAll(others)).toEqual(others.map(({ id }) => id))
    expect((await getAll(burst)).at(-1)).toBe(burst.at(-1).id)
    const answers = await getAll(duplicates)
    expect(answers).toEqual(answers.map((_, n) => answers[n % 4]))
  }

  expect(fleet.measureOverlap('paired')).toBe(2)
  expect(fleet.measureOverlap('unique')).toBe(1)
  // A key runs again only if the worker that ran it was killed.
  const runs = fleet.readRuns('unique')
  const repeated = runs.filter((run, index) => runs.slice(index + 1).some(({ key }) => key === run.key))
  expect(repeated.filter(({ pid }) => !fleet.killedAt.has(pid))).toEqual([])
  // A start can follow its turn by a quarter of a second, which moves it into the next window.
  const starts = fleet.readRuns('paced').map(({ at }) => at)
  const inWindows = starts.map((from) => starts.filter((at) => at >= from && at < from + 1_000).length)
  expect(Math.max(...inWindows)).toBeLessThanOrEqual(perSecond * 1.25 + 1)
}
