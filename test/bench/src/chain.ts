/**
 * The chain benchmark: `npm run bench chain [-- options]`. Python steps run one after the other, and each writes a
 * line to its log. One JSON line per subject has the seconds from submit to finished, and their ratio to Celeriac's.
 *
 * - celeriac: the engine on RabbitMQ and PostgreSQL, logging at level info, and a worker process with its Python pool. Each
 *   step is a Python operator, which gets a new process;
 * - celeriac_builtin: the same with a built-in operator, which shares its process;
 * - dbos: each step goes through a DBOS queue on the same PostgreSQL, all in one process. DBOS polls for work and for
 *   results, so it is measured at several intervals. Its default of 1 s gets only 3 steps;
 * - temporal: activities on Temporal's development server, which stores its history in SQLite.
 *
 * The subjects take turns, one chain each, and the ratio is the median of each round's ratio.
 *
 *   --steps 40
 *   --rounds 9      after one that warms up
 *   --only NAME,…   peers: dbos_10ms, dbos_1ms, dbos_woken, dbos_1s, temporal
 *   --no-peers      measures only Celeriac
 */
import { createLogger } from '@celeriac/runtime'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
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
import { namesIn } from './names-in.ts'
import { PeerProcess } from './tasks/peer-process.ts'
import { median } from './tasks/report.ts'

const peerNames = ['dbos_10ms', 'dbos_1ms', 'dbos_woken', 'dbos_1s', 'temporal'] as const
const { values } = parseArgs({
  options: {
    steps: { type: 'string', default: '40' },
    rounds: { type: 'string', default: '9' },
    only: { type: 'string', default: peerNames.join(',') },
    'no-peers': { type: 'boolean', default: false },
  },
})
const wantedPeers = values['no-peers'] ? [] : namesIn(values.only, peerNames, '--only')
const steps = z.coerce.number().int().min(1).parse(values.steps)
const rounds = z.coerce.number().int().min(1).parse(values.rounds)
const amqpUrl = process.env['TEST_AMQP_URL'] ?? 'amqp://guest:guest@127.0.0.1:5672'
const databaseUrl = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres'
const pythonFolder = join(import.meta.dirname, '../python')

const dbosSettings = {
  dbos_10ms: { polling_s: 0.01, wakes_queue: false, steps, rounds },
  dbos_1ms: { polling_s: 0.001, wakes_queue: false, steps, rounds },
  dbos_woken: { polling_s: 0.001, wakes_queue: true, steps, rounds },
  dbos_1s: { polling_s: 1, wakes_queue: false, steps: Math.min(steps, 3), rounds: 1 },
}

interface Subject {
  readonly name: string
  readonly settings: { readonly steps: number; readonly rounds: number }
  /** Runs one chain and returns its seconds. */
  timeChain(): Promise<number>
}

const previousOf = (ordinal: number): number[] => (ordinal === 0 ? [] : [ordinal - 1])
const round = (value: number): number => Number(value.toFixed(3))
const directory = await mkdtemp(join(tmpdir(), 'celeriac-bench-'))
const artifacts = join(directory, 'artifacts')
const cleanups: (() => unknown)[] = [() => rm(directory, { recursive: true, force: true })]

async function startCeleriac(): Promise<readonly [Subject, Subject]> {
  const artifactUrl = pathToFileURL(artifacts).href
  const destination = createWriteStream(join(directory, 'engine.log'))
  const logger = createLogger({ service: 'scheduler', level: 'info', destination })
  cleanups.push(() => destination.end())
  const engine = await startEngineUnderTest({ amqpUrl, databaseUrl, artifactUrl, logger })
  cleanups.push(() => engine.close())
  const program = join(import.meta.dirname, 'python-worker.js')
  cleanups.push(await forkWorker(program, amqpUrl, engine.topology.prefix))
  const code = 'def run(inputs, params):\n    print("step")\n'
  const python = planOf(steps, previousOf, 'algo_local_python', { code, inputs: [], outputs: [] })
  const unwired = { operators: python.operators.map((operator) => ({ ...operator, inputs: [] })) }
  const builtin = planOf(steps, previousOf, 'algo_local_test_sleep', { seconds: 0 })
  const settings = { steps, rounds }
  return [
    { name: 'celeriac', settings, timeChain: () => engine.runAll(unwired, 1) },
    { name: 'celeriac_builtin', settings, timeChain: () => engine.runAll(builtin, 1) },
  ]
}

/** A peer's Python process is suspended between its turns, because its polling would slow down the others. */
function startPeer(name: string, settings: Subject['settings'], args: readonly string[]): Subject {
  const python = z.string().parse(process.env['BENCH_PEER_PYTHON'])
  const peer = new PeerProcess(name, [python, join(pythonFolder, `chain_${name}.py`), ...args])
  const { child } = peer
  const ended = once(child, 'exit')
  cleanups.push(() => {
    child.kill('SIGCONT')
    child.stdin?.end()
    return ended
  })
  const timeChain = async (): Promise<number> => {
    child.kill('SIGCONT')
    const seconds = await peer.ask({ steps: settings.steps }, z.number())
    child.kill('SIGSTOP')
    return seconds
  }
  return { name, settings, timeChain }
}

async function createDatabase(): Promise<string> {
  const url = new URL(databaseUrl)
  const name = `bench_${randomBytes(4).toString('hex')}`
  url.pathname = `/${name}`
  const admin = new pg.Client({ connectionString: databaseUrl })
  await admin.connect()
  cleanups.push(() => admin.end())
  await admin.query(`CREATE DATABASE ${name}`)
  cleanups.push(() => admin.query(`DROP DATABASE ${name} WITH (FORCE)`))
  return url.href.replace(/^postgres:/, 'postgresql:')
}

async function startPeers(): Promise<Subject[]> {
  const peers: Subject[] = []
  for (const name of wantedPeers.filter((each) => each !== 'temporal')) {
    const each = dbosSettings[name]
    const args = [await createDatabase(), join(directory, 'dbos.log'), String(each.polling_s)]
    peers.push(startPeer('dbos', each, each.wakes_queue ? [...args, 'wake'] : args))
  }
  if (!wantedPeers.includes('temporal')) return peers
  const temporal = z.string().parse(process.env['BENCH_TEMPORAL'])
  return [...peers, startPeer('temporal', { steps, rounds }, [temporal, directory])]
}

/** Returns the seconds of each subject's chains. */
async function takeTurns(subjects: readonly Subject[]): Promise<ReadonlyMap<Subject, readonly number[]>> {
  const taken = new Map(subjects.map((subject) => [subject, [] as number[]]))
  console.error('warming up')
  for (const subject of subjects) await subject.timeChain()
  for (let index = 1; index <= rounds; index++) {
    console.error(`round ${index} of ${rounds}`)
    for (const [subject, seconds] of taken)
      if (index <= subject.settings.rounds) seconds.push(await subject.timeChain())
  }
  return taken
}

async function requireLogs(expected: number): Promise<void> {
  const files = await readdir(artifacts, { recursive: true, withFileTypes: true })
  const logs = files.filter((file) => file.name.endsWith('.log.jsonl')).length
  if (logs !== expected) throw new Error(`${expected} steps left ${logs} logs`)
}

try {
  const [own, builtin] = await startCeleriac()
  // Celeriac goes last, so that no peer is still starting during its warm-up.
  const taken = await takeTurns([...(await startPeers()), builtin, own])
  await requireLogs(2 * steps * (1 + rounds))
  const ownStepS = (taken.get(own) ?? []).map((seconds) => seconds / steps)
  for (const [{ name, settings }, seconds] of taken) {
    const stepS = seconds.map((each) => each / settings.steps)
    const figures = {
      seconds: round(median(seconds)),
      step_ms: round(median(stepS) * 1_000),
      ratio: round(median(stepS.map((each, index) => each / (ownStepS[index] ?? NaN)))),
      rounds: seconds.map(round),
    }
    console.log(JSON.stringify({ bench: `chain/${name}`, ...settings, ...figures, load: loadavg()[0] }))
  }
} finally {
  for (const cleanUp of cleanups.toReversed()) await cleanUp()
}
