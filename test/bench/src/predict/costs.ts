/** Measures what warnings and the prediction log cost under load, and what the log does while the store is frozen. */
import { mkdirSync } from 'node:fs'
import { globalAgent } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { PeerProcess } from '../tasks/peer-process.ts'
import { median } from '../tasks/report.ts'
import { Celeriac, freePort, untilReady, type CeleriacOptions } from './celeriac.ts'
import { withCpuTime } from './cpu-time.ts'
import { loadFor, send, type HttpTarget } from './http-load.ts'
import { memoryOf } from './process-memory.ts'
import { columns, sampleData } from './sample-data.ts'

interface CostOptions {
  readonly baseline: string | undefined
  readonly rounds: number
  readonly seconds: number
  readonly connections: number
  readonly say: (text: string) => void
}

const { rows, csv } = sampleData()
const plans = ['Basic', 'Gold', 'Trial']
const round = (value: number): number => Number(value.toFixed(3))

const askFor = (celeriac: Celeriac, model: string, cells: object, count = 1): HttpTarget =>
  celeriac.targetOf(
    `/api/v1/models/${model}/predict`,
    JSON.stringify({ rows: rows.slice(0, count).map((row) => ({ ...row, plan: 'Gold', ...cells })) }),
  )

/** Deploys one native model with a categorical input under three names. */
async function deploy(celeriac: Celeriac): Promise<void> {
  const lines = csv
    .trim()
    .split('\n')
    .map((line, index) => `${index === 0 ? 'plan' : plans[index % 3]},${line}`)
  const { url, ...upload } = celeriac.targetOf(
    '/api/v1/datasets?id=1&name=plans',
    lines.join('\n'),
    'text/csv',
  )
  await (await fetch(url, { ...upload, method: 'POST' })).text()
  const names = ['plain', 'logged', 'frozen']
  const details = {
    read: { algo_name: 'read_file', params: { dataset: 1 } },
    encode: { algo_name: 'one_hot', params: { columns: ['plan'] } },
    train: { algo_name: 'algo_local_model_2c_l', params: { y_col: 'label', pre_value: 1 } },
    ...Object.fromEntries(
      names.map((name) => [name, { algo_name: 'deploy', params: { name, runtime: 'native' } }]),
    ),
  }
  const dag = {
    operator_rels: { read: ['encode'], encode: ['train'], train: names },
    operator_details: details,
  }
  await celeriac.run(JSON.stringify({ name: 'costs-bench', dag }))
}

async function compareLoads(
  current: Celeriac,
  baseline: Celeriac | undefined,
  options: CostOptions,
): Promise<object[]> {
  const { rounds, seconds, connections, say } = options
  const warned = askFor(current, 'plain', { plan: 'gold' })
  if (!(await send(globalAgent, warned)).includes('unknown_category'))
    throw new Error('the answer has no warning')
  const subjects = [
    ...(baseline
      ? [{ subject: 'baseline', against: null, on: baseline, target: askFor(baseline, 'plain', {}) }]
      : []),
    { subject: 'checked', against: 'baseline', on: current, target: askFor(current, 'plain', {}) },
    {
      subject: 'logged',
      against: 'checked',
      on: current,
      target: askFor(current, 'logged', { order: 'A-1' }),
    },
    { subject: 'warned', against: 'checked', on: current, target: warned },
  ].map((each) => Object.assign(each, { rates: [] as number[], cpu: [] as number[], failed: 0 }))
  // Round 0 only warms up. The order alternates, so that a drift of the machine favours nobody.
  for (let index = 0; index <= rounds; index++)
    for (const each of index % 2 === 0 ? subjects : subjects.toReversed()) {
      const { value, cpuUs } = await withCpuTime(each.on.pidsByName, () =>
        loadFor(each.target, seconds, connections),
      )
      say(`round ${index} ${each.subject}: ${Math.round(value.perSecond)} answers/s`)
      if (index === 0) continue
      each.rates.push(value.perSecond)
      each.cpu.push((cpuUs['scheduler'] ?? NaN) / (value.perSecond * seconds))
      each.failed += value.failed
    }
  return subjects.map(({ subject, against, rates, cpu, failed }) => {
    const other = subjects.find((each) => each.subject === against)
    const costs = other?.rates.map((rate, index) => round(100 * (1 - (rates[index] ?? NaN) / rate)))
    return {
      subject,
      per_second: round(median(rates)),
      scheduler_cpu_us: round(median(cpu)),
      failed,
      against: other?.subject,
      cost_percent: costs && median(costs),
      rounds: costs,
    }
  })
}

/** Answers about five buffers' worth of rows while the store hangs. Throws unless each row is logged or dropped. */
async function freezeStore(celeriac: Celeriac, store: PeerProcess): Promise<object> {
  const [steps, callsPerStep, rowsPerCall] = [8, 200, 200]
  const target = askFor(celeriac, 'frozen', { order: 'A-1' }, rowsPerCall)
  const mib: number[] = []
  await send(globalAgent, target)
  store.child.kill('SIGSTOP')
  try {
    for (let step = 0; step < steps; step++) {
      for (let call = 0; call < callsPerStep; call++) await send(globalAgent, target)
      mib.push(memoryOf(celeriac.pids).own[0] ?? 0)
    }
  } finally {
    store.child.kill('SIGCONT')
  }
  const answered = (1 + steps * callsPerStep) * rowsPerCall
  // The last rows are written within a minute.
  for (let waited = 0; ; waited++) {
    const metrics = await send(globalAgent, { ...celeriac.targetOf('/metrics', ''), method: 'GET' })
    const [logged = 0, dropped = 0] = ['logged', 'dropped'].map((outcome) =>
      Number(
        new RegExp(`log_rows_total(?=.*model="frozen")(?=.*outcome="${outcome}").* (\\d+)`).exec(
          metrics,
        )?.[1] ?? 0,
      ),
    )
    if (logged + dropped === answered)
      return { subject: 'frozen', answered, logged, dropped, scheduler_mib: mib }
    if (waited > 90)
      throw new Error(`${answered} rows were answered, but ${logged} logged and ${dropped} dropped`)
    await sleep(1_000)
  }
}

/** Returns the fields of one line per subject. The artifact store is a MinIO server, because a process can be frozen. */
export async function measureCosts(
  platform: CeleriacOptions,
  options: CostOptions,
): Promise<readonly object[]> {
  const [address, folder] = [`127.0.0.1:${await freePort()}`, join(platform.dataDir, 'minio')]
  const [user, password] = ['bench-key', 'bench-secret']
  mkdirSync(join(folder, 'bench'), { recursive: true })
  const store = new PeerProcess(
    'minio',
    [process.env['BENCH_MINIO'] ?? 'minio', 'server', '--quiet', '--address', address, folder],
    {
      HOME: platform.dataDir,
      MINIO_ROOT_USER: user,
      MINIO_ROOT_PASSWORD: password,
      MINIO_UPDATE: 'off',
      MINIO_BROWSER: 'off',
    },
  )
  const started: Celeriac[] = []
  const start = async (more: Partial<CeleriacOptions>): Promise<Celeriac> => {
    const settings = {
      CELERIAC_ARTIFACT_URL: `s3://bench/${started.length}`,
      AWS_ENDPOINT_URL: `http://${address}`,
      AWS_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: user,
      AWS_SECRET_ACCESS_KEY: password,
      AWS_EC2_METADATA_DISABLED: 'true',
    }
    const celeriac = await Celeriac.start({ ...platform, ...more, settings })
    started.push(celeriac)
    await deploy(celeriac)
    return celeriac
  }
  try {
    await store.during(untilReady(`http://${address}`, '/minio/health/cluster'))
    const current = await start({})
    const baseline = options.baseline === undefined ? undefined : await start({ checkout: options.baseline })
    for (const [model, inputs] of Object.entries({ logged: [], frozen: columns })) {
      const target = current.targetOf(`/api/v1/models/${model}/log`, JSON.stringify({ key: 'order', inputs }))
      await send(globalAgent, { ...target, method: 'PUT' })
    }
    const loads = await compareLoads(current, baseline, options)
    options.say('freezing the store')
    return [...loads, await freezeStore(current, store)]
  } finally {
    for (const each of started) await each.stop()
    await store.stop()
  }
}
