/**
 * Grows a fleet beside two schedulers, on its own RabbitMQ and PostgreSQL. At each size it restarts a scheduler, leaves
 * the fleet idle, and replaces ten workers. It exits with 1 if a target is missed. Linux only.
 *
 *   --sizes A,B,C     workers (100,1000,10000)
 *   --real N          how many of them run the worker's code; the others are stand-ins (100)
 *   --revocations N   stored revocations (10000)
 *   --idle SECONDS    a multiple of 30 covers whole rounds of heartbeats (30)
 *   --checkout PATH   takes schedulers and workers from another built checkout
 */
import { fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { OwnPostgres } from '../../support/own-postgres.ts'
import { OwnRabbit } from '../../support/own-rabbit.ts'
import { root } from '../../support/processes.ts'
import { command } from '../../upgrade/version.ts'
import { withCpuTime } from '../src/predict/cpu-time.ts'
import { createRealWorkers } from './real-workers.ts'
import { askChild, startScheduler } from './scheduler.ts'

const { values } = parseArgs({
  options: {
    sizes: { type: 'string', default: '100,1000,10000' },
    real: { type: 'string', default: '100' },
    revocations: { type: 'string', default: '10000' },
    idle: { type: 'string', default: '30' },
    checkout: { type: 'string', default: root },
  },
})
const readCount = (text: string): number => z.coerce.number().int().nonnegative().parse(text)
const sizes = values.sizes
  .split(',')
  .map(readCount)
  .toSorted((a, b) => a - b)
const [idleS, checkout] = [readCount(values.idle), resolve(values.checkout)]
const replaced = 10
const cleanUps: (() => unknown)[] = []
const defer = (cleanUp: () => unknown): void => void cleanUps.unshift(cleanUp)

const log = (line: string): void => console.error(`${process.uptime().toFixed(0)} s: ${line}`)

type Figures = Readonly<Record<string, number>>

function print(line: object): void {
  const round = (_key: string, value: unknown): unknown =>
    typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(3)) : value
  console.log(JSON.stringify({ bench: 'fleet', ...line }, round))
}

async function* measureSizes(): AsyncIterable<Figures> {
  const rabbit = await OwnRabbit.start()
  defer(() => rabbit.destroy())
  const postgres = await OwnPostgres.start()
  defer(() => postgres.destroy())
  const dataDir = await mkdtemp(join(tmpdir(), 'celeriac-fleet-'))
  defer(() => rm(dataDir, { recursive: true, force: true }))
  const env = {
    CELERIAC_AMQP_URL: rabbit.url,
    CELERIAC_DATABASE_URL: postgres.url,
    CELERIAC_DATA_DIR: dataDir,
  }
  const migrated = await command({ name: 'measured', folder: checkout }, ['migrate'], env)
  if (migrated.code !== 0) throw new Error(migrated.output)
  const start = () => startScheduler(checkout, env, defer)
  const steady = await start()
  let restarted = await start()
  for (let left = readCount(values.revocations); left > 0; left -= 500) {
    const ids = Array.from({ length: Math.min(left, 500) }, () => randomUUID())
    await steady.api.json('POST', '/api/v1/task-revocations', JSON.stringify({ ids }), 'application/json')
  }
  const workers = await createRealWorkers(checkout, rabbit.url)
  const standIns = fork(join(import.meta.dirname, 'stand-ins.ts'), [rabbit.url])
  defer(() => standIns.kill('SIGKILL'))

  for (const size of sizes) {
    const real = Math.min(size, readCount(values.real))
    const countBytes = async (): Promise<number> =>
      workers.bytes.received + (await askChild<number>(standIns, { count: size - real, size }))
    log(`starting ${size} workers`)
    await workers.growTo(real)
    await countBytes()
    await steady.untilKnown(size)

    log('restarting a scheduler')
    await restarted.stop()
    const beforeRestart = await countBytes()
    restarted = await start()
    await restarted.untilKnown(size)
    await sleep(3_000)
    const restartBytes = (await countBytes()) - beforeRestart

    log('idle')
    const before = { ...workers.bytes }
    const pids = { workers: process.pid, broker: rabbit.pid, scheduler: steady.pid }
    const { cpuUs } = await withCpuTime(pids, () => sleep(idleS * 1_000))
    const idleBytes = workers.bytes.received + workers.bytes.sent - before.received - before.sent

    log('replacing workers')
    const beforeRollout = await countBytes()
    await workers.replace(replaced)
    await sleep(2_000)
    const rolloutBytes = (await countBytes()) - beforeRollout

    // The whole list is the largest answer that a scheduler gives about its fleet.
    await steady.api.json('GET', '/api/v1/workers')
    const peaks = await Promise.all([steady.readPeaks(), restarted.readPeaks()])
    yield {
      workers: size,
      real,
      idle_bytes_per_worker_s: idleBytes / real / idleS,
      idle_worker_us_per_worker_s: cpuUs['workers'] / real / idleS,
      idle_broker_us_per_worker_s: cpuUs['broker'] / size / idleS,
      idle_scheduler_us_per_worker_s: cpuUs['scheduler'] / size / idleS,
      rollout_kb_per_worker: rolloutBytes / replaced / 1_000,
      scheduler_restart_kb_per_worker: restartBytes / size / 1_000,
      scheduler_peak_mb: Math.max(...peaks.map(({ mb }) => mb)),
      scheduler_stall_ms: Math.max(...peaks.map(({ stallMs }) => stallMs)),
    }
  }
}

/** No cost per worker may grow by more than half. A second is a quarter of a lease. */
function listMissed(first: Figures, last: Figures): string[] {
  const limits: Figures = { scheduler_peak_mb: 400, scheduler_stall_ms: 1_000 }
  const limitOf = (name: string): number =>
    limits[name] ?? (name.includes('per_worker') ? 1.5 * first[name] : Infinity)
  return Object.keys(last).filter((name) => last[name] > limitOf(name))
}

/** The real workers end with this process. */
async function exit(code: number): Promise<never> {
  for (const cleanUp of cleanUps.splice(0)) await Promise.resolve(cleanUp()).catch(console.error)
  process.exit(code)
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void exit(1))
try {
  const rows: Figures[] = []
  for await (const figures of measureSizes()) {
    rows.push(figures)
    print(figures)
  }
  const missed = [...new Set(rows.flatMap((row) => listMissed(rows[0], row)))]
  print({ missed })
  await exit(missed.length === 0 ? 0 : 1)
} catch (error) {
  console.error(error)
  await exit(1)
}
