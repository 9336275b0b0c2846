/** The workloads of the benchmarks `engine`, `tasks` and `predict`, cut into short turns and taken from any checkout. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Contracts from '@celeriac/contracts'
import type * as Runtime from '@celeriac/runtime'
import type * as Engine from '../engine-under-test.ts'
import { forkWorker } from '../fork-worker.ts'
import { layeredDocument } from '../layered-document.ts'
import type * as Predict from '../predict/celeriac.ts'
import { loadFor, timeCalls, type HttpTarget } from '../predict/http-load.ts'
import { sampleData } from '../predict/sample-data.ts'
import type * as Durable from '../tasks/durable-rig.ts'
import type * as Latency from '../tasks/latency.ts'
import type * as OnRedis from '../tasks/on-redis.ts'
import { median } from '../tasks/report.ts'
import type { Commands } from '../tasks/subjects.ts'
import type * as Throughput from '../tasks/throughput.ts'

export interface Setting extends Commands {
  readonly checkout: string
  readonly amqpUrl: string
  readonly databaseUrl: string
  readonly redisUrl: string
  /** Registers a clean-up. They run in reverse order. */
  readonly defer: (cleanUp: () => Promise<void>) => void
}

/** Milliseconds for one piece of work, by its name. */
export type Times = Readonly<Record<string, number>>
type Turn = () => Promise<Times>

interface Subject {
  /** The turns of each checkout after one start. */
  readonly turns: number
  /** Starts the processes and warms them up. */
  readonly prepare: (setting: Setting) => Promise<Turn>
}

const programOf = ({ checkout }: Setting, name: string): string =>
  join(checkout, 'test/bench/dist', `${name}.js`)
const packageOf = ({ checkout }: Setting, name: string): Promise<unknown> =>
  import(join(checkout, 'packages', name, 'dist/index.js'))

async function warmed(turn: Turn, turns: number): Promise<Turn> {
  for (let index = 0; index < turns; index++) await turn()
  return turn
}

async function startEngine(
  setting: Setting,
  worker?: string,
): Promise<Engine.EngineUnderTest & Pick<typeof Engine, 'planOf'>> {
  const { amqpUrl, databaseUrl, dataDir, defer } = setting
  const { startEngineUnderTest, planOf } = (await import(
    programOf(setting, 'engine-under-test')
  )) as typeof Engine
  const engine = await startEngineUnderTest({
    amqpUrl,
    databaseUrl,
    artifactUrl: pathToFileURL(dataDir).href,
  })
  defer(() => engine.close())
  if (worker !== undefined)
    defer(await forkWorker(programOf(setting, worker), amqpUrl, engine.topology.prefix))
  return { planOf, ...engine }
}

async function wide(setting: Setting): Promise<Turn> {
  const engine = await startEngine(setting, 'noop-worker')
  const [runs, operators] = [20, 100]
  const plan = engine.planOf(operators, () => [])
  return warmed(
    async () => ({ operator: (1_000 * (await engine.runAll(plan, runs))) / (runs * operators) }),
    5,
  )
}

async function chain(setting: Setting): Promise<Turn> {
  const engine = await startEngine(setting, 'python-worker')
  const plan = engine.planOf(40, (ordinal) => (ordinal === 0 ? [] : [ordinal - 1]), 'algo_local_pass_through')
  return warmed(async () => ({ run: 1_000 * (await engine.runAll(plan, 1)) }), 2)
}

async function largeDag(setting: Setting): Promise<Turn> {
  const { store } = await startEngine(setting)
  const { parseDagDocument } = (await packageOf(setting, 'contracts')) as typeof Contracts
  const { builtinAlgorithmsDir, loadAlgorithms } = (await packageOf(setting, 'runtime')) as typeof Runtime
  const algorithms = await loadAlgorithms([builtinAlgorithmsDir()])
  return warmed(async () => {
    const [source, name] = [layeredDocument(5_000), randomUUID()]
    const startedAt = performance.now()
    const parsed = parseDagDocument(source, { algorithms })
    if (!parsed.ok) throw new Error('the document is not valid')
    const validatedAt = performance.now()
    await store.registerDag({
      name,
      source,
      document: parsed.document as never,
      plan: parsed.plan,
      contentHash: name,
    })
    return { validate: validatedAt - startedAt, register: performance.now() - validatedAt }
  }, 1)
}

async function tasks(setting: Setting): Promise<Turn> {
  const { measureThroughput } = (await import(programOf(setting, 'tasks/throughput'))) as typeof Throughput
  return async () => {
    const { drain, flow } = await measureThroughput('celeriac', {
      amqpUrl: setting.amqpUrl,
      commands: setting,
      tasks: 15_000,
    })
    return { drain: 1_000 / drain, flow: 1_000 / flow }
  }
}

async function onRedis(setting: Setting): Promise<Turn> {
  const { measureOnRedis } = (await import(programOf(setting, 'tasks/on-redis'))) as typeof OnRedis
  return async () => {
    const { drain, flow } = await measureOnRedis('celeriac', { ...setting, commands: setting, tasks: 40_000 })
    return { drain: 1_000 / drain, flow: 1_000 / flow }
  }
}

/** The time ends at the last step's mark, because a result is noticed only at the next poll of PostgreSQL. */
async function timeSteps(rig: Durable.DurableRig, calls: number, count: number): Promise<number> {
  const event = randomUUID()
  await rig.application.emit(event, true)
  const startedAt = Date.now()
  const results = await rig.application.applyMany(
    Array.from({ length: calls }, () => rig.steps.si(count, event)),
  )
  let endedAt = startedAt
  for (let index = 0; index < calls; index++) endedAt = (await rig.nextMark()).atMs
  await Promise.all(results.map((result) => result.get()))
  return endedAt - startedAt
}

async function steps(setting: Setting): Promise<Turn> {
  const { withDurableRig } = (await import(programOf(setting, 'tasks/durable-rig'))) as typeof Durable
  const rig = await new Promise<Durable.DurableRig>((lend, fail) => {
    const hold = (lent: Durable.DurableRig): Promise<void> =>
      new Promise((release) => {
        setting.defer(() => (release(), closed))
        lend(lent)
      })
    const closed: Promise<void> = withDurableRig({ ...setting, commands: setting }, hold).catch(fail)
  })
  return warmed(
    async () => ({ in_a_row: await timeSteps(rig, 1, 900), at_once: await timeSteps(rig, 100, 10) }),
    5,
  )
}

async function roundTrips(setting: Setting, backend: Latency.BackendName): Promise<Turn> {
  const { startRoundTrips } = (await import(programOf(setting, 'tasks/latency'))) as typeof Latency
  const trips = await startRoundTrips('celeriac', backend, { commands: setting, ...setting })
  setting.defer(() => trips.stop())
  return warmed(async () => ({ p50: median(await trips.measure(50, 10)) }), 10)
}

async function servedModel(setting: Setting): Promise<HttpTarget> {
  const { Celeriac } = (await import(programOf(setting, 'predict/celeriac'))) as typeof Predict
  const celeriac = await Celeriac.start({ mode: 'amqp', ...setting })
  setting.defer(() => celeriac.stop())
  const { rows, csv } = sampleData()
  await celeriac.deploy(csv)
  return celeriac.target('lr', rows.slice(0, 1))
}

async function predict(setting: Setting): Promise<Turn> {
  const target = await servedModel(setting)
  await timeCalls(target, 0, 4_000)
  return warmed(async () => {
    const p50 = median(await timeCalls(target, 300, 100))
    const { perSecond, failed } = await loadFor(target, 1, 64)
    if (failed > 0) throw new Error(`${failed} predictions failed`)
    return { p50, answer: 1_000 / perSecond }
  }, 2)
}

export const subjects: Readonly<Record<string, Subject>> = {
  wide: { turns: 30, prepare: wide },
  chain: { turns: 30, prepare: chain },
  large_dag: { turns: 6, prepare: largeDag },
  tasks: { turns: 2, prepare: tasks },
  on_redis: { turns: 3, prepare: onRedis },
  steps: { turns: 12, prepare: steps },
  rpc: { turns: 20, prepare: (setting) => roundTrips(setting, 'rpc') },
  redis: { turns: 20, prepare: (setting) => roundTrips(setting, 'redis') },
  predict: { turns: 24, prepare: predict },
}
