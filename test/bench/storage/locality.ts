/**
 * The locality benchmark: `npm run bench locality [-- --operators 40 --megabytes 200 --latency 20 --bandwidth 50]`.
 *
 * A chain of operators rewrites one table on four workers, each of which stands for a host: first as they are, then each
 * with a directory of local copies. One JSON line for each gives the bytes read from and written to the artifact store, and
 * the time. The store is MinIO behind a link with a round trip of `--latency` ms and `--bandwidth` MB/s each way, and the
 * benchmark fails unless the copies win. `--store DIRECTORY` measures a file system instead, such as a network mount.
 */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { createAmqpBroker } from '@celeriac/broker'
import { decodeWorkerEvent } from '@celeriac/contracts'
import { createMetrics, silentLogger } from '@celeriac/runtime'
import { startWorker } from '@celeriac/worker'
import { planOf, startEngineUnderTest, type EngineUnderTest } from '../src/engine-under-test.ts'
import { OwnMinio } from '../../support/own-minio.ts'
import { SlowLink } from './slow-link.ts'

const { values } = parseArgs({
  options: {
    operators: { type: 'string', default: '40' },
    megabytes: { type: 'string', default: '200' },
    latency: { type: 'string', default: '20' },
    bandwidth: { type: 'string', default: '50' },
    store: { type: 'string' },
  },
})
const [operators, megabytes] = [Number(values.operators), Number(values.megabytes)]
const amqpUrl = process.env['TEST_AMQP_URL'] ?? 'amqp://guest:guest@127.0.0.1:5672'
const databaseUrl = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres'
const hosts = ['a', 'b', 'c', 'd']

/** What each operator notes in the ledger. */
type Link = Record<'read' | 'written' | 'seconds' | 'cpu', number>

interface BenchStore {
  readonly url: string
  readonly link?: SlowLink
  close(): Promise<void>
}

async function openDirectory(parent: string): Promise<BenchStore> {
  const directory = await mkdtemp(join(parent, 'celeriac-bench-'))
  return { url: pathToFileURL(directory).href, close: () => rm(directory, { recursive: true, force: true }) }
}

async function openMinio(): Promise<BenchStore> {
  const minio = await OwnMinio.start()
  const limits = { latency_ms: Number(values.latency), megabytes_per_s: Number(values.bandwidth) }
  const link = await SlowLink.open(minio.port, limits)
  const endpoint = `http://127.0.0.1:${link.port}`
  Object.assign(process.env, minio.env, { AWS_ENDPOINT_URL: endpoint, AWS_ENDPOINT_URL_S3: endpoint })
  delete process.env['AWS_PROFILE']
  return { url: `s3://${minio.bucket}/bench`, link, close: () => link.close().then(() => minio.stop()) }
}

async function hearWorkers({ broker, topology, engine }: EngineUnderTest): Promise<void> {
  const queue = `${topology.eventExchange}.bench`
  await broker.declarePrivateQueue({
    name: queue,
    bindings: [{ exchange: topology.eventExchange, routingKey: 'worker.#' }],
  })
  await broker.consume({
    queue,
    prefetch: 0,
    noAck: true,
    onDelivery: (delivery) => engine.workerHeard(decodeWorkerEvent(delivery)),
  })
}

async function startHost(
  { topology }: EngineUnderTest,
  name: string,
  localDir: string | null,
): Promise<() => Promise<void>> {
  const logger = silentLogger()
  const broker = createAmqpBroker({ url: amqpUrl, topology, name, logger })
  await broker.start()
  const settings = {
    queues: ['local'],
    executor: {},
    concurrency: 1,
    name,
    python: process.env['CELERIAC_PYTHON'] ?? null,
    algorithmsDir: join(import.meta.dirname, '../python/locality'),
    taskMemoryMib: null,
    maxTasksPerChild: 10_000,
    drainTimeoutS: 5,
    localDir,
    localDirSize: `${3 * megabytes}MB`,
    localHost: name,
  }
  const metrics = createMetrics({ processMetrics: false })
  const worker = await startWorker({
    broker,
    topology,
    settings,
    logger,
    metrics,
    http: null,
    version: 'bench',
  })
  return () => worker.stop().then(() => broker.stop())
}

/** Resolves with the seconds that the chain took. */
async function measure(
  subject: EngineUnderTest,
  store: BenchStore,
  name: 'without' | 'with',
): Promise<number> {
  const readBefore = store.link?.downloadedBytes ?? 0
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-bench-'))
  const params = { bytes: megabytes * 1e6, ledger: join(directory, 'ledger') }
  const chain = planOf(
    operators,
    (ordinal) => (ordinal === 0 ? [] : [ordinal - 1]),
    'algo_local_bench_rewrite',
  )
  const stops = await Promise.all(
    hosts.map((host) => startHost(subject, host, name === 'with' ? join(directory, host) : null)),
  )
  try {
    const seconds = await subject.runAll(
      { operators: chain.operators.map((each) => ({ ...each, params })) },
      1,
    )
    const lines = (await readFile(params.ledger, 'utf8')).trim().split('\n')
    const moved = lines.map((line) => JSON.parse(line) as Link)
    const total = (key: keyof Link): number => moved.reduce((sum, each) => sum + each[key], 0)
    const setting = {
      cpus: cpus().length,
      node: process.version,
      operators,
      megabytes,
      workers: hosts.length,
      ...store.link?.limits,
    }
    const read = store.link ? store.link.downloadedBytes - readBefore : total('read')
    const result = {
      store_read_mb: Math.round(read / 1e6),
      store_written_mb: Math.round(total('written') / 1e6),
      seconds: Number(seconds.toFixed(1)),
      operator_cpu_seconds: Number(total('cpu').toFixed(1)),
      seconds_between_operators: Number((seconds - total('seconds')).toFixed(1)),
    }
    console.log(
      JSON.stringify({ bench: `locality/${name}`, at: new Date().toISOString(), ...setting, ...result }),
    )
    return seconds
  } finally {
    await Promise.all(stops.map((stop) => stop()))
    await rm(directory, { recursive: true, force: true })
  }
}

const store = await (values.store === undefined ? openMinio() : openDirectory(values.store))
try {
  const subject = await startEngineUnderTest({ amqpUrl, databaseUrl, artifactUrl: store.url })
  try {
    await hearWorkers(subject)
    const [without, withCopies] = [
      await measure(subject, store, 'without'),
      await measure(subject, store, 'with'),
    ]
    if (store.link && withCopies >= without) {
      console.error('local copies did not win')
      process.exitCode = 1
    }
  } finally {
    await subject.close()
  }
} finally {
  await store.close()
}
