/**
 * What the task history costs: one worker drains no-op tasks, while a real scheduler records into PostgreSQL. The scheduler
 * runs during every variant, so that only the history differs. The variants' workers stay up and take turns, because a
 * machine's speed drifts by more than the history costs.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { buildTopology, createAmqpBroker, historyQueue } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { migrate } from '@celeriac/store'
import pg from 'pg'
import { historyApp, queueOf, type HistoryPlace } from './history-app.ts'
import { PeerProcess } from './peer-process.ts'
import { averageRatios, median } from './report.ts'

export interface HistoryBenchOptions {
  /** Its virtual host is deleted afterwards, with the queues that are left there. */
  readonly amqpUrl: string
  readonly databaseUrl: string
  readonly dataDir: string
  readonly rounds: number
  readonly tasks: number
  readonly say: (text: string) => void
}

const variants = {
  off: false,
  no_recorder: {},
  sampled: {},
  all: { sample: 'all' },
} as const satisfies Record<string, HistoryPlace['history']>
type Variant = keyof typeof variants

interface Drain {
  readonly perSecond: number
  readonly workerCpuUs: number
  /** From the last task until the database has them all. */
  readonly lagMs: number
}

const cli = join(import.meta.dirname, '../../../../apps/cli/bin/celeriac.mjs')
const callsAtOnce = 2_000
const turnsPerRound = 2

/** Returns the fields of one `tasks/history` line for each variant. */
export async function measureHistory(options: HistoryBenchOptions): Promise<readonly object[]> {
  const seen: Record<Variant, Drain[]> = { off: [], no_recorder: [], sampled: [], all: [] }
  const names = Object.keys(variants) as Variant[]
  await withRecorder(options, async (prefix, untilCounted) => {
    const sides = names.map((variant) => {
      const place = {
        amqpUrl: options.amqpUrl,
        prefix: variant === 'no_recorder' ? `${prefix}alone.` : prefix,
        name: `bench.${variant}`,
        history: variants[variant],
      }
      const isRecorded = variant === 'sampled' || variant === 'all'
      return { variant, ...startWorker(place, options, isRecorded ? untilCounted : null) }
    })
    try {
      // The first turn is the warm-up.
      for (let turn = 0; turn <= options.rounds * turnsPerRound; turn++)
        for (const { variant, drain } of orderOf(sides, turn)) {
          const found = await drain()
          if (turn > 0) seen[variant].push(found)
          options.say(`turn ${turn} history ${variant}: ${Math.round(found.perSecond)} tasks/s`)
        }
    } finally {
      await Promise.all(sides.map(({ stop }) => stop()))
    }
  })
  return names.map((variant) => {
    const middle = (figure: keyof Drain, digits: number): number =>
      Number(median(seen[variant].map((drain) => drain[figure])).toFixed(digits))
    const { mean, low, high } = averageRatios(
      seen[variant].map(({ perSecond }, turn) => perSecond / (seen.off[turn]?.perSecond ?? NaN)),
    )
    return {
      subject: variant,
      unit: 'tasks/s',
      value: middle('perSecond', 0),
      ratio_to_off: mean,
      low,
      high,
      worker_cpu_us: middle('workerCpuUs', 1),
      recorder_lag_ms: middle('lagMs', 0),
    }
  })
}

/** A balanced Latin square: over four turns each variant follows every other, whose leftovers may slow it, and never itself. */
const orderOf = <Side>(sides: readonly Side[], turn: number): readonly Side[] =>
  [0, 1, 3, 2].flatMap((place) => sides[(place + turn) % sides.length] ?? [])

type UntilCounted = (name: string, calls: number) => Promise<void>

function startWorker(
  place: HistoryPlace,
  { tasks, dataDir }: HistoryBenchOptions,
  untilCounted: UntilCounted | null,
): { readonly drain: () => Promise<Drain>; readonly stop: () => Promise<void> } {
  // The caller records nothing, so that the recorder is idle when a turn begins.
  const { application, noop, marker } = historyApp({ ...place, history: false })
  const [queue, node] = [queueOf(place), `${place.name}@bench`]
  const tasksOf = ['--import', join(import.meta.dirname, 'history-app.js'), '-Q', queue, '--name', node]
  const settings = ['-c', '64', '--prefetch-multiplier', '8', '--http-port', '0', '--data-dir', dataDir]
  const worker = new PeerProcess('worker', [process.execPath, cli, 'worker', ...tasksOf, ...settings], {
    BENCH_HISTORY_PLACE: JSON.stringify(place),
    CELERIAC_AMQP_URL: place.amqpUrl,
    CELERIAC_QUEUE_PREFIX: place.prefix,
    CELERIAC_LOG_LEVEL: 'warn',
  })
  const command = { destination: [node], reply: true, timeout: 30 }
  let calls = 0
  const drain = async (): Promise<Drain> => {
    const cpuBefore = await worker.during((await marker.delay()).get())
    await application.control.cancelConsumer(queue, command)
    for (let left = tasks; left > 0; left -= callsAtOnce)
      await application.applyMany(Array.from({ length: Math.min(left, callsAtOnce) }, () => noop.s()))
    const last = await marker.delay()
    const startedAt = performance.now()
    await application.control.addConsumer(queue, command)
    const cpuAfter = await worker.during(last.get())
    const endedAt = performance.now()
    await untilCounted?.(place.name, (calls += tasks))
    return {
      perSecond: (tasks * 1_000) / (endedAt - startedAt),
      workerCpuUs: (cpuAfter - cpuBefore) / tasks,
      lagMs: performance.now() - endedAt,
    }
  }
  return { drain, stop: () => worker.stop().then(() => application.stop()) }
}

async function withRecorder(
  { amqpUrl, databaseUrl, dataDir }: HistoryBenchOptions,
  work: (prefix: string, untilCounted: UntilCounted) => Promise<void>,
): Promise<void> {
  const name = `bench_${randomBytes(4).toString('hex')}`
  const prefix = `${name}.`
  const url = Object.assign(new URL(databaseUrl), { pathname: `/${name}` }).href
  const [admin, database] = [
    new pg.Client(databaseUrl),
    new pg.Client({ connectionString: url, options: '-c search_path=celeriac,public' }),
  ]
  await admin.connect()
  await admin.query(`CREATE DATABASE ${name}`)
  let scheduler: PeerProcess | undefined
  try {
    await migrate({ url })
    await database.connect()
    const settings = ['--http-port', '0', '--data-dir', dataDir, '--log-level', 'warn']
    const started = (scheduler = new PeerProcess(
      'scheduler',
      [process.execPath, cli, 'scheduler', ...settings],
      {
        CELERIAC_AMQP_URL: amqpUrl,
        CELERIAC_DATABASE_URL: url,
        CELERIAC_QUEUE_PREFIX: prefix,
      },
    ))
    await untilRecording(started, amqpUrl, prefix)
    await work(prefix, (task, calls) =>
      until(started, `${calls} calls of ${task} in the history`, async () => {
        const { rows } = await database.query<{ calls: string }>(countedCalls, [task])
        return Number(rows[0]?.calls) === calls
      }),
    )
  } finally {
    await scheduler?.stop()
    await database.end()
    await admin.query(`DROP DATABASE ${name} WITH (FORCE)`)
    await admin.end()
  }
}

/** A figure is only valid if the history has every task, as a row or in a count. */
const countedCalls = `SELECT (SELECT count(*) FROM task_calls WHERE name = $1)
  + (SELECT coalesce(sum(calls), 0) FROM unrecorded_task_calls WHERE name = $1) AS calls`

async function untilRecording(scheduler: PeerProcess, url: string, prefix: string): Promise<void> {
  const topology = { ...buildTopology({ prefix }), exchanges: [], queues: [], bindings: [] }
  const broker = createAmqpBroker({ url, topology, name: 'bench', logger: silentLogger() })
  await broker.start()
  try {
    await until(scheduler, 'the recorder', async () => {
      const [depth] = await broker.depths([historyQueue(topology).name])
      return depth?.consumers === 1
    })
  } finally {
    await broker.stop()
  }
}

async function until(scheduler: PeerProcess, what: string, isDone: () => Promise<boolean>): Promise<void> {
  const giveUpAt = performance.now() + 300_000
  while (!(await scheduler.during(isDone()))) {
    if (performance.now() > giveUpAt) throw new Error(`gave up waiting for ${what}`)
    await scheduler.during(setTimeout(250))
  }
}
