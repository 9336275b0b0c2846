/**
 * The responsiveness benchmark: `npm run bench responsiveness [-- options]`. How long `GET /healthz` and a prediction of one
 * row take, at first alone, then while requests for 250 rows of 2,000 columns and documents of 95,000 edges to be
 * validated come one after the other. JSON lines on standard output, bars on standard error.
 *
 *   --seconds 30            of each of the two
 *   --modes amqp,embedded   a scheduler and a worker on RabbitMQ and PostgreSQL; everything in one process
 *   --large rows,document   what comes one after the other
 *   --cpu-prof DIR          profiles our processes
 *   --save                  append the lines to results/<day>.jsonl
 */
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { Agent } from 'node:http'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { largeDocument } from './large-document.ts'
import { namesIn } from './names-in.ts'
import { Celeriac, type Mode } from './predict/celeriac.ts'
import { send, type HttpTarget } from './predict/http-load.ts'
import { sampleData, wideData } from './predict/sample-data.ts'
import { TimeHistogram, type TimeFigures } from './predict/time-histogram.ts'

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '30' },
    modes: { type: 'string', default: 'amqp,embedded' },
    large: { type: 'string', default: 'rows,document' },
    'cpu-prof': { type: 'string' },
    save: { type: 'boolean', default: false },
  },
})
const seconds = Number(values.seconds)
const modes = namesIn<Mode>(values.modes, ['amqp', 'embedded'], '--modes')
const largeNames = namesIn(values.large, ['rows', 'document'] as const, '--large')
const profileDir = values['cpu-prof']
const say = (text: string): void => console.error(`${new Date().toISOString().slice(11, 19)} ${text}`)

/** Milliseconds at the 99th percentile, while large requests come. */
const bars = { healthz: 50, predict: 100 } as const
type Probe = keyof typeof bars
const probes = ['healthz', 'predict'] as const
/** Between two of the same: none waits for the one before. */
const everyMs = 20

type Times = Readonly<Record<Probe, TimeFigures>>

/** Sends each probe when it is due and counts from then on, until `isOver`. */
async function probe(targets: Readonly<Record<Probe, HttpTarget>>, isOver: () => boolean): Promise<Times> {
  const agent = new Agent({ keepAlive: true })
  const times = { healthz: new TimeHistogram(), predict: new TimeHistogram() }
  const underWay = new Set<Promise<void>>()
  let failure: unknown = null
  const startedAt = performance.now()
  await new Promise<void>((resolve) => {
    let sent = 0
    const timer = setInterval(() => {
      for (; startedAt + sent * everyMs <= performance.now(); sent++)
        for (const name of probes) {
          const dueAt = startedAt + sent * everyMs
          const call = send(agent, targets[name])
            .then(() => times[name].add(performance.now() - dueAt))
            .catch((error: unknown) => (failure ??= error))
            .finally(() => underWay.delete(call)) as Promise<void>
          underWay.add(call)
        }
      if (!isOver() && failure === null) return
      clearInterval(timer)
      resolve()
    }, 2)
  })
  await Promise.all(underWay)
  agent.destroy()
  if (failure !== null) throw failure
  return { healthz: times.healthz.figures, predict: times.predict.figures }
}

/** One after the other, in turns, until the time is over; milliseconds of each. */
async function sendLarge(
  targets: Readonly<Record<string, HttpTarget>>,
  isOver: () => boolean,
): Promise<Readonly<Record<string, TimeFigures & { readonly count: number }>>> {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  const times = new Map(Object.keys(targets).map((name) => [name, new TimeHistogram()]))
  while (!isOver())
    for (const [name, target] of Object.entries(targets)) {
      const startedAt = performance.now()
      await send(agent, target)
      times.get(name)?.add(performance.now() - startedAt)
    }
  agent.destroy()
  return Object.fromEntries([...times].map(([name, each]) => [name, { count: each.count, ...each.figures }]))
}

/** How long it takes is the question, not whether it is in time. */
const patient = (target: HttpTarget): HttpTarget => ({
  ...target,
  headers: { ...target.headers, 'x-request-timeout': '60' },
})

async function measure(celeriac: Celeriac, mode: Mode): Promise<string> {
  const healthz = { ...celeriac.targetOf('/healthz', ''), method: 'GET' }
  const targets = { healthz, predict: patient(celeriac.target('lr', small.rows.slice(0, 1))) }
  const large = {
    rows: patient(celeriac.target('wide', wide.rows)),
    document: celeriac.targetOf('/api/v1/dags/validate', largeDocument(), 'application/yaml'),
  }
  const chosen = Object.fromEntries(largeNames.map((name) => [name, large[name]]))
  const over = (duration: number): (() => boolean) => {
    const endsAt = performance.now() + duration * 1_000
    return () => performance.now() >= endsAt
  }
  say(`${mode}: warming up`)
  await probe(targets, over(3))
  await sendLarge(chosen, over(3))
  say(`${mode}: alone`)
  const alone = await probe(targets, over(seconds))
  say(`${mode}: beside large requests`)
  const isOver = over(seconds)
  const [beside, sent] = await Promise.all([probe(targets, isOver), sendLarge(chosen, isOver)])
  const line = JSON.stringify({
    bench: 'responsiveness',
    at: new Date().toISOString(),
    cpu: { cpus: cpus().length, model: cpus()[0]?.model ?? '', node: process.version },
    load: Number((loadavg()[0] ?? 0).toFixed(1)),
    mode,
    seconds,
    alone_ms: alone,
    beside_ms: beside,
    large_ms: sent,
  })
  console.log(line)
  for (const name of probes) {
    const [{ p99 }, bar] = [beside[name], bars[name]]
    console.error(
      `${p99 <= bar ? 'held  ' : 'MISSED'}  ${mode}: ${name} p99 <= ${bar} ms: ${p99} (alone ${alone[name].p99})`,
    )
  }
  return line
}

const dataDir = mkdtempSync(join(tmpdir(), 'celeriac-bench-'))
const small = sampleData()
const wide = wideData()
const lines: string[] = []
try {
  for (const mode of modes) {
    say(`${mode}: starting, and training`)
    const celeriac = await Celeriac.start({
      mode,
      amqpUrl: process.env['TEST_AMQP_URL'] ?? 'amqp://guest:guest@127.0.0.1:5672',
      databaseUrl: process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres',
      dataDir,
      python: process.env['CELERIAC_PYTHON'] ?? 'python3',
      nodeOptions: profileDir === undefined ? [] : ['--cpu-prof', '--cpu-prof-dir', profileDir],
    })
    try {
      await celeriac.deploy(small.csv)
      await celeriac.deployWide(wide.csv)
      lines.push(await measure(celeriac, mode))
    } finally {
      await celeriac.stop()
    }
  }
} finally {
  rmSync(dataDir, { recursive: true, force: true })
}
if (values.save) {
  const day = new Date().toISOString().slice(0, 10)
  appendFileSync(join(import.meta.dirname, '..', 'results', `${day}.jsonl`), `${lines.join('\n')}\n`)
}
