/**
 * The chain benchmark: `node scripts/bench.mjs chain [options]`. Python steps run one after the other, and each writes a
 * line to its log. One JSON line per subject has the seconds from submit to finished, and their ratio to Celeriac's.
 *
 * - celeriac: the engine on RabbitMQ and PostgreSQL, logging at level info, and a worker process with its Python pool;
 * - dbos: each step goes through a DBOS queue on the same PostgreSQL, all in one process. DBOS polls for work and for
 *   results, so it is measured at several intervals. Its default of 1 s gets only 3 steps;
 * - temporal: activities on Temporal's development server, which stores its history in SQLite.
 *
 *   --steps 40
 *   --rounds 9      the median is reported
 *   --no-peers      measures only Celeriac
 */
import { createLogger } from '@celeriac/runtime'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import pg from 'pg'
import { z } from 'zod'
import { planOf, startEngineUnderTest } from './engine-under-test.ts'
import { forkWorker } from './fork-worker.ts'

const { values } = parseArgs({
  options: {
    steps: { type: 'string', default: '40' },
    rounds: { type: 'string', default: '9' },
    'no-peers': { type: 'boolean', default: false },
  },
})
const steps = z.coerce.number().int().min(1).parse(values.steps)
const rounds = z.coerce.number().int().min(1).parse(values.rounds)
const amqpUrl = process.env['TEST_AMQP_URL'] ?? 'amqp://guest:guest@127.0.0.1:5672'
const databaseUrl = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres'
const pythonFolder = join(import.meta.dirname, '../python')

const dbosSettings = [
  { polling_s: 0.01, wakes_queue: false, steps, rounds },
  { polling_s: 0.001, wakes_queue: false, steps, rounds },
  { polling_s: 0.001, wakes_queue: true, steps, rounds },
  { polling_s: 1, wakes_queue: false, steps: Math.min(steps, 3), rounds: 1 },
]

const median = (numbers: readonly number[]): number =>
  numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? NaN
const round = (value: number): number => Number(value.toFixed(3))

async function timeCeleriac(directory: string): Promise<number[]> {
  const artifacts = join(directory, 'artifacts')
  const artifactUrl = pathToFileURL(artifacts).href
  const destination = createWriteStream(join(directory, 'engine.log'))
  const logger = createLogger({ service: 'scheduler', level: 'info', destination })
  const subject = await startEngineUnderTest({ amqpUrl, databaseUrl, artifactUrl, logger })
  try {
    const program = join(import.meta.dirname, 'python-worker.js')
    const stopWorker = await forkWorker(
      program,
      amqpUrl,
      subject.topology.prefix,
      join(pythonFolder, 'chain'),
    )
    const plan = planOf(steps, (ordinal) => (ordinal === 0 ? [] : [ordinal - 1]), 'algo_local_bench_step')
    const seconds: number[] = []
    try {
      for (let index = 0; index <= rounds; index++) seconds.push(await subject.runAll(plan, 1))
    } finally {
      await stopWorker()
    }
    const files = await readdir(artifacts, { recursive: true, withFileTypes: true })
    const logs = files.filter((file) => file.isFile()).length
    if (logs !== steps * seconds.length) throw new Error(`${steps * seconds.length} steps left ${logs} logs`)
    // The first round warms up, as it does for the peers.
    return seconds.slice(1)
  } finally {
    await subject.close()
    destination.end()
  }
}

function runPeer(script: string, ...args: readonly (string | number)[]): number[] {
  const python = z.string().parse(process.env['BENCH_PEER_PYTHON'])
  const output = execFileSync(python, [join(pythonFolder, script), ...args.map(String)], { encoding: 'utf8' })
  return z.array(z.number()).parse(JSON.parse(output.trim().split('\n').at(-1) ?? ''))
}

async function withDatabase<Result>(use: (url: string) => Result): Promise<Result> {
  const url = new URL(databaseUrl)
  const name = `bench_${randomBytes(4).toString('hex')}`
  url.pathname = `/${name}`
  const admin = new pg.Client({ connectionString: databaseUrl })
  await admin.connect()
  await admin.query(`CREATE DATABASE ${name}`)
  try {
    return use(url.href.replace(/^postgres:/, 'postgresql:'))
  } finally {
    await admin.query(`DROP DATABASE ${name} WITH (FORCE)`)
    await admin.end()
  }
}

const directory = await mkdtemp(join(tmpdir(), 'celeriac-bench-'))
try {
  const own = await timeCeleriac(directory)
  const print = (name: string, seconds: readonly number[], facts: { readonly steps: number }): void => {
    const stepS = median(seconds) / facts.steps
    const figures = {
      seconds: round(median(seconds)),
      step_ms: round(stepS * 1_000),
      ratio: round(stepS / (median(own) / steps)),
      rounds: seconds.map(round),
    }
    console.log(JSON.stringify({ bench: `chain/${name}`, ...facts, ...figures, load: loadavg()[0] }))
  }
  print('celeriac', own, { steps })
  if (!values['no-peers']) {
    for (const each of dbosSettings) {
      const args = [each.steps, each.rounds, each.polling_s, ...(each.wakes_queue ? ['wake'] : [])]
      const log = join(directory, 'dbos.log')
      print('dbos', await withDatabase((url) => runPeer('chain_dbos.py', url, log, ...args)), each)
    }
    const temporal = z.string().parse(process.env['BENCH_TEMPORAL'])
    print('temporal', runPeer('chain_temporal.py', temporal, directory, steps, rounds), { steps })
  }
} finally {
  await rm(directory, { recursive: true, force: true })
}
