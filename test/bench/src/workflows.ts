/**
 * The workflow benchmark: `npm run bench workflows [-- --items 1000 --rounds 1 --seconds 5 --only child_runs]`. One JSON line per measurement.
 *
 * - for_each: one no-op operator repeated for each item, beside as many plain no-op operators in runs of 100, in turns;
 * - child_runs: the same, but each item is a run of another DAG with one no-op operator;
 * - shared_value: the scheduler's peak memory and longest pause while 15,000 items each refer to one value of 105 kB;
 * - waiting: the CPU time of the scheduler while operators wait, each in a run of its own, beside an empty engine.
 *
 * The first two are measured at `--items` and at a tenth of it. The engine and the worker have a process each.
 */
import { engineExecutor, sumOf, type DagPlan, type PlanOperator } from '@celeriac/core'
import { parseDagDocument } from '@celeriac/dag'
import { builtinAlgorithmsDir, loadAlgorithms, newId } from '@celeriac/runtime'
import { mkdtemp, rm } from 'node:fs/promises'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { planOf, startEngineUnderTest, type EngineUnderTest } from './engine-under-test.ts'
import { forkWorker } from './fork-worker.ts'
import { median } from './tasks/report.ts'

const { values } = parseArgs({
  options: {
    items: { type: 'string', default: '10000' },
    rounds: { type: 'string', default: '3' },
    only: { type: 'string' },
    seconds: { type: 'string', default: '30' },
  },
})
const size = Number(values.items)
const amqpUrl = process.env['TEST_AMQP_URL'] ?? 'amqp://guest:guest@127.0.0.1:5672'
const databaseUrl = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres'
const machine = { cpus: cpus().length, model: cpus()[0]?.model ?? '', node: process.version }

const print = (name: string, result: Record<string, unknown>): void =>
  console.log(
    JSON.stringify({ bench: `workflows/${name}`, at: new Date().toISOString(), ...machine, ...result }),
  )
const isChosen = (name: string): boolean => (values.only ?? name) === name
const round = (value: number, digits = 0): number => Number(value.toFixed(digits))

const planWith = (change: Partial<PlanOperator>): DagPlan => ({
  operators: planOf(1, () => []).operators.map((operator) => Object.assign(operator, change)),
})

async function measureFanOut(
  subject: EngineUnderTest,
  name: string,
  each: Partial<PlanOperator>,
): Promise<void> {
  const plain = planOf(100, () => [])
  const fanOut = (items: number): DagPlan =>
    planWith({
      ...each,
      forEach: {
        list: Array.from({ length: items }, (_, index) => index),
        // These are the defaults of a document.
        maxActive: each.wait === undefined ? null : 100,
        tablePorts: [],
      },
    })
  const tenth = Math.ceil(size / 10)
  await subject.runAll(fanOut(tenth), 1)
  const rates = { plain: [] as number[], whole: [] as number[], tenth: [] as number[] }
  for (let index = 0; index < Number(values.rounds); index++) {
    rates.plain.push(size / (await subject.runAll(plain, Math.ceil(size / 100))))
    rates.whole.push(size / (await subject.runAll(fanOut(size), 1)))
    rates.tenth.push(tenth / (await subject.runAll(fanOut(tenth), 1)))
  }
  print(name, {
    items: size,
    items_per_s: round(median(rates.whole)),
    plain_per_s: round(median(rates.plain)),
    ratio: round(median(rates.whole) / median(rates.plain), 2),
    items_per_s_at_a_tenth: round(median(rates.tenth)),
    // 1 is linear.
    exponent: round(1 + Math.log10(median(rates.tenth) / median(rates.whole)), 2),
  })
}

const sharedValue = `
dag:
  operator_details:
    ids:
      algo_name: python
      params: { outputs: [], code: "def run(inputs, params, ctx): pass" }
    each:
      algo_name: sql
      params:
        query: SELECT \${{ item }} + 1 IN (\${{ operators.ids.ids }}) AS has_next
      for_each: \${{ operators.ids.ids }}
`

async function measureSharedValue(subject: EngineUnderTest): Promise<void> {
  const parsed = parseDagDocument(sharedValue, {
    algorithms: await loadAlgorithms([builtinAlgorithmsDir()]),
  })
  if (!parsed.ok) throw new Error('the document of the benchmark is invalid')
  const pauses = monitorEventLoopDelay()
  let peak = 0
  const sampling = setInterval(() => (peak = Math.max(peak, process.memoryUsage.rss())), 20)
  pauses.enable()
  const seconds = await subject.runAll(parsed.plan, 1).finally(() => clearInterval(sampling))
  pauses.disable()
  print('shared_value', {
    items_per_s: round(15_000 / seconds),
    peak_rss_mb: round(peak / 1e6),
    longest_pause_ms: round(pauses.max / 1e6),
  })
}

async function measureCpuPercent(): Promise<number> {
  const seconds = Number(values.seconds)
  const before = process.cpuUsage()
  await sleep(seconds * 1_000)
  const { user, system } = process.cpuUsage(before)
  return round((user + system) / seconds / 10_000, 2)
}

async function measureWaiting(subject: EngineUnderTest): Promise<void> {
  const { store, engine } = subject
  const empty = await measureCpuPercent()
  const plan = planWith({
    algoName: '',
    executor: engineExecutor,
    wait: { kind: 'time', delayMs: 86_400_000 },
  })
  const dag = await store.registerDag({ name: 'waits', source: '', document: {}, plan, contentHash: 'waits' })
  const { dagId, version: dagVersion } = dag.version
  for (let index = 0; index < size; index++)
    await store.createRun({ id: newId(), dagId, dagVersion, datasets: {}, idempotencyKey: null })
  while ((await store.countOpenWork()).operatorTasks.waiting < size) await sleep(500)
  // V8 compacts its heap once the process has gone quiet, which is not what waiting costs.
  await sleep(Number(values.seconds) * 2_000)
  print('waiting', {
    operators: size,
    cpu_percent: await measureCpuPercent(),
    empty_cpu_percent: empty,
    slots: sumOf(engine.countDemand(), ({ waiting, running }) => waiting + running),
    rss_mb: round(process.memoryUsage.rss() / 1_048_576),
  })
}

const directory = await mkdtemp(join(tmpdir(), 'celeriac-bench-'))
const subject = await startEngineUnderTest({
  amqpUrl,
  databaseUrl,
  artifactUrl: pathToFileURL(directory).href,
})
try {
  const stopWorker = await forkWorker(
    join(import.meta.dirname, 'noop-worker.js'),
    amqpUrl,
    subject.topology.prefix,
  )
  try {
    if (isChosen('shared_value')) await measureSharedValue(subject)
    if (isChosen('for_each')) await measureFanOut(subject, 'for_each', {})
    const plan = planOf(1, () => [])
    await subject.store.registerDag({ name: 'child', source: '', document: {}, plan, contentHash: 'child' })
    const wait = { kind: 'run', dag: 'child' } as const
    if (isChosen('child_runs'))
      await measureFanOut(subject, 'child_runs', { algoName: '', executor: engineExecutor, wait })
    if (isChosen('waiting')) await measureWaiting(subject)
  } finally {
    await stopWorker()
  }
} finally {
  await subject.close()
  await rm(directory, { recursive: true, force: true })
}
