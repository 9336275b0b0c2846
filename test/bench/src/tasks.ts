/**
 * The task benchmark: `npm run bench tasks [-- options]`. One JSON line per measurement on standard output, progress and a
 * table with the bars of the design on standard error.
 *
 *   --rounds 5          rounds; in each every subject has its turn, figures are medians
 *   --tasks 30000       no-op tasks per round of the fast subjects; Celery's workers get a fifth
 *   --calls 1000        round trips per round, after four rounds that do not count; the first of those is `cold_p99`
 *   --hot-calls 100000  calls of the hot key in the part `limits`, which also measures a tenth of them
 *   --sleepers 100000   durable calls in the part `sleeping`
 *   --only on_redis,…   parts (throughput, latency, on_redis, limits, history, steps, sleeping), subjects
 *                       (celeriac, celery_prefork, celery_solo, raw, bullmq), or both
 *   --backends rpc,redis   result backends of the round trips
 *   --durable-celery    Celery confirms its calls and persists `rpc://` results, as Celeriac does
 *   --skip history,…    parts
 *   --save              append the lines to results/<day>.jsonl
 *   --cpu-prof DIR      profile our worker and this publisher
 */
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { namesIn } from './names-in.ts'
import { measureSleeping, measureSteps } from './tasks/durable.ts'
import { measureHistory } from './tasks/history.ts'
import { startRoundTrips, type BackendName, type RoundTrips } from './tasks/latency.ts'
import { measureLimits } from './tasks/limits.ts'
import { measureOnRedis, redisSubjectNames, type RedisThroughput } from './tasks/on-redis.ts'
import {
  judge,
  median,
  quantile,
  tableOf,
  type Bar,
  type Measurement,
  type SubjectName,
} from './tasks/report.ts'
import { subjectNames } from './tasks/subjects.ts'
import { measureThroughput, type Throughput } from './tasks/throughput.ts'

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    tasks: { type: 'string', default: '30000' },
    calls: { type: 'string', default: '1000' },
    'hot-calls': { type: 'string', default: '100000' },
    sleepers: { type: 'string', default: '100000' },
    only: { type: 'string' },
    backends: { type: 'string', default: 'rpc,redis' },
    skip: { type: 'string', default: '' },
    'durable-celery': { type: 'boolean', default: false },
    save: { type: 'boolean', default: false },
    'cpu-prof': { type: 'string' },
  },
})
// Celery's client and workers inherit it.
process.env['BENCH_DURABLE_CELERY'] = values['durable-celery'] ? '1' : '0'
const rounds = Number(values.rounds)
const tasks = Number(values.tasks)
const calls = Number(values.calls)
const turnsPerRound = 4
/** As in the predict benchmark: a service in production has compiled its code. */
const warmUpRounds = 4
const partNames = ['throughput', 'latency', 'on_redis', 'limits', 'history', 'steps', 'sleeping'] as const
const allSubjects = [...subjectNames, 'bullmq'] as const
const only = values.only === undefined ? [] : namesIn(values.only, [...partNames, ...allSubjects], '--only')
/** Where `--only` names none of a kind, all of that kind run. */
const choose = <Name extends string>(names: readonly Name[]): readonly Name[] => {
  const named = names.filter((name) => only.some((each) => each === name))
  return named.length > 0 ? named : names
}
const parts = choose(partNames).filter((part) => !values.skip.split(',').includes(part))
const subjects = subjectNames.filter((name) => choose(allSubjects).includes(name))
const redisSubjects = redisSubjectNames.filter((name) => choose(allSubjects).includes(name))
const backends = namesIn(values.backends, ['rpc', 'redis'] as const, '--backends')
const amqpUrl = process.env['TEST_AMQP_URL'] ?? 'amqp://guest:guest@127.0.0.1:5672'
const redisUrl = process.env['TEST_REDIS_URL'] ?? 'redis://127.0.0.1:6379'
const databaseUrl = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1/postgres'
const profileDir = values['cpu-prof']
const dataDir = mkdtempSync(join(tmpdir(), 'celeriac-bench-'))
const commands = {
  dataDir,
  python: process.env['CELERIAC_PYTHON'] ?? 'python3',
  nodeOptions: profileDir === undefined ? [] : ['--cpu-prof', '--cpu-prof-dir', profileDir],
}
const machine = { cpus: cpus().length, model: cpus()[0]?.model ?? '', node: process.version }
const lines: string[] = []
const measurements: Measurement[] = []
const bars: Bar[] = []

const say = (text: string): void => console.error(`${new Date().toISOString().slice(11, 19)} ${text}`)
const round = (value: number, digits: number): number => Number(value.toFixed(digits))

function record(
  name: string,
  unit: Measurement['unit'],
  rows: ReadonlyMap<SubjectName, readonly number[]>,
): void {
  const digits = unit === 'ms' ? 3 : 0
  const figures = Object.fromEntries([...rows].map(([subject, each]) => [subject, median(each)]))
  const ours = rows.get('celeriac')
  const ratios: Partial<Record<SubjectName, number>> = {}
  if (ours !== undefined)
    for (const [subject, each] of rows)
      if (subject !== 'celeriac')
        ratios[subject] = median(each.map((figure, index) => (ours[index] ?? NaN) / figure))
  measurements.push({ name, unit, figures, ratios })
  for (const [subject, each] of rows) {
    printLine(name, {
      subject,
      unit,
      value: round(median(each), digits),
      ...(ratios[subject] === undefined ? {} : { celeriac_ratio: round(ratios[subject], 3) }),
      rounds: each.map((figure) => round(figure, digits)),
    })
  }
}

function printLine(name: string, fields: object): void {
  const load = round(loadavg()[0] ?? 0, 1)
  const line = JSON.stringify({
    bench: `tasks/${name}`,
    at: new Date().toISOString(),
    ...machine,
    load,
    ...fields,
  })
  lines.push(line)
  console.log(line)
}

async function runOnRedis(): Promise<void> {
  const seen = new Map<SubjectName, RedisThroughput[]>(redisSubjects.map((name) => [name, []]))
  for (let index = 1; index <= rounds; index++)
    for (const name of redisSubjects) {
      const found = await measureOnRedis(name, { redisUrl, commands, tasks })
      seen.get(name)?.push(found)
      say(`round ${index} ${name} on Redis: ${Math.round(found.drain)} and ${Math.round(found.flow)} tasks/s`)
    }
  const rows = (figure: keyof RedisThroughput): ReadonlyMap<SubjectName, readonly number[]> =>
    new Map([...seen].map(([name, each]) => [name, each.map((one) => one[figure])]))
  record('on_redis_drain', 'tasks/s', rows('drain'))
  record('on_redis_flow', 'tasks/s', rows('flow'))
  record('on_redis_cpu', 'µs', rows('cpuUs'))
}

async function runLimits(): Promise<void> {
  const hotCalls = Number(values['hot-calls'])
  const found = await measureLimits({ redisUrl, commands, rounds, tasks, hotCalls, say })
  for (const [name, figures] of found.lines) printLine(name, figures)
  bars.push(...found.judged)
}

async function runHistory(): Promise<void> {
  const options = { amqpUrl, databaseUrl, dataDir, rounds, tasks: 2 * tasks, say }
  for (const fields of await measureHistory(options)) printLine('history', fields)
}

async function runThroughput(): Promise<void> {
  const seen = new Map<SubjectName, Throughput[]>(subjects.map((name) => [name, []]))
  for (let index = 1; index <= rounds; index++)
    for (const name of subjects) {
      const isCelery = name.startsWith('celery_')
      const count = isCelery ? Math.ceil(tasks / 5) : tasks
      const found = await measureThroughput(name, { amqpUrl, commands, tasks: count })
      seen.get(name)?.push(found)
      say(`round ${index} ${name}: ${Math.round(found.drain)} and ${Math.round(found.flow)} tasks/s`)
    }
  for (const figure of ['drain', 'flow'] as const)
    record(
      figure,
      'tasks/s',
      new Map([...seen].map(([name, each]) => [name, each.map((one) => one[figure])])),
    )
}

/** The subjects take short turns in alternating order, so that a disturbance of the machine lands in every tail. */
async function takeTurns(peers: readonly RoundTrips[]): Promise<ReadonlyMap<SubjectName, readonly number[]>> {
  const taken = new Map<SubjectName, number[]>(peers.map(({ subject }) => [subject, []]))
  for (let turn = 0; turn < turnsPerRound; turn++)
    for (const peer of turn % 2 === 0 ? peers : peers.toReversed())
      taken.get(peer.subject)?.push(...(await peer.measure(Math.ceil(calls / turnsPerRound), 20)))
  return taken
}

async function runLatency(backend: BackendName): Promise<void> {
  const options = { amqpUrl, redisUrl, commands }
  const peers: RoundTrips[] = []
  const seen: ReadonlyMap<SubjectName, readonly number[]>[] = []
  try {
    for (const name of subjects)
      if (name !== 'raw' || backend === 'rpc') peers.push(await startRoundTrips(name, backend, options))
    // The first call waits for its worker's start, which must not disturb another subject's turn.
    for (const peer of peers) await peer.measure(1, 0)
    for (let index = 1 - warmUpRounds; index <= rounds; index++) {
      seen.push(await takeTurns(peers))
      say(`${backend}: ${index > 0 ? `round ${index}` : 'warm-up'}`)
    }
  } finally {
    for (const peer of peers) await peer.stop()
  }
  for (const [suffix, share, counted] of [
    ['p50', 0.5, seen.slice(warmUpRounds)],
    ['p99', 0.99, seen.slice(warmUpRounds)],
    ['cold_p99', 0.99, seen.slice(0, 1)],
  ] as const) {
    const figuresOf = (name: SubjectName): number[] =>
      counted.map((taken) => quantile(taken.get(name) ?? [], share))
    record(`${backend}_${suffix}`, 'ms', new Map(peers.map(({ subject }) => [subject, figuresOf(subject)])))
  }
}

try {
  if (parts.includes('throughput')) await runThroughput()
  if (parts.includes('latency')) for (const backend of backends) await runLatency(backend)
  if (parts.includes('on_redis')) await runOnRedis()
  if (parts.includes('limits') && subjects.includes('celeriac')) await runLimits()
  if (parts.includes('history') && subjects.includes('celeriac')) await runHistory()
  const durable = {
    amqpUrl,
    databaseUrl,
    commands,
    rounds,
    sleepers: Number(values.sleepers),
    print: printLine,
  }
  if (parts.includes('steps') && subjects.includes('celeriac')) bars.push(...(await measureSteps(durable)))
  if (parts.includes('sleeping') && subjects.includes('celeriac'))
    bars.push(...(await measureSleeping(durable)))
} finally {
  rmSync(dataDir, { recursive: true, force: true })
}
console.error(`\n${tableOf(measurements, [...judge(measurements), ...bars])}`)
if (values.save) {
  const day = new Date().toISOString().slice(0, 10)
  const file = join(import.meta.dirname, '..', 'results', `${day}.jsonl`)
  appendFileSync(file, lines.map((line) => `${line}\n`).join(''))
}
