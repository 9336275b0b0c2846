// `npm run bench NAME [-- options]`: prepares everything and runs one benchmark, which prints one JSON line per measurement.
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ensureSideEnvironment } from './side-environment.mjs'
import { openVhost } from './celery-suite/services.mjs'
import { ensureChromium, ensureInstalled } from './requirements.mjs'
import { ensureComputePlatforms } from './compute-platforms.mjs'
import { ensureCondaPackages } from './conda-packages.mjs'
import { build, ensurePackages, root } from './install.mjs'
import { ensurePython } from './python-env.mjs'

const programs = [
  'apply',
  'chain',
  'compare',
  'engine',
  'fairness',
  'fleet',
  'followers',
  'headline',
  'tasks',
  'python-tasks',
  'predict',
  'overload',
  'locality',
  'responsiveness',
  'console',
  'training',
  'start',
  'steps',
  'workflows',
  'sql',
  'storage',
  'masking',
  'growth',
  'compute',
  'label-encoding',
]
// These use the tests' helpers or a worker's own modules, so they run from source.
const fromSource = {
  storage: 'storage/main.ts',
  locality: 'storage/locality.ts',
  masking: 'masking/main.ts',
  fleet: 'fleet/main.ts',
  followers: 'followers/main.ts',
  growth: 'growth/main.ts',
  compute: 'compute/overhead.ts',
  'python-tasks': 'python/tasks/main.py',
  'label-encoding': 'python/label_encoding.py',
}
const [name = '', ...args] = process.argv.slice(2)
if (!programs.includes(name))
  fail(`usage: npm run bench NAME [-- options]\nNAME is one of: ${programs.toSorted().join(', ')}`)
// These print their own usage.
if (args.includes('--help') && !['growth', 'label-encoding', 'python-tasks'].includes(name)) {
  console.log(usageOf(name))
  process.exit(0)
}
ensurePackages()
build()
if (name === 'compute' || name === 'label-encoding') runOnClusters()
// These compare with Celery, which only the tests' environment has. The other peers get environments of their own.
const needsCelery = ['headline', 'tasks', 'python-tasks'].includes(name)
const python = await ensurePython({ log: console.error, test: needsCelery })
const { ensureServices, isGiven, openServers } = await import('./services.mjs')
// `fleet` and `growth` start servers of their own, whichever are given. `psql` comes with `pg_dump`.
const systemNeeds = {
  fleet: ['RabbitMQ', 'PostgreSQL'],
  growth: ['RabbitMQ', 'PostgreSQL'],
  sql: ['pg_dump'],
  apply: ['git'],
}
ensureInstalled(systemNeeds[name] ?? [])
const isEmbedded = ['apply', 'training', 'start', 'steps', 'masking', 'fleet'].includes(name)
const services = name === 'start' ? await ensureRedis() : isEmbedded ? {} : await ensureServices()
// Celery leaves exchanges and queues behind under names of its own: they go with the virtual host.
const vhost =
  ['chain', 'engine', 'followers', 'growth', 'headline', 'sql', 'workflows'].includes(name) || isEmbedded
    ? null
    : openVhost(services.TEST_AMQP_URL, 'bench')
const otherVhost = name === 'compare' ? openVhost(services.TEST_AMQP_URL, 'bench-other') : null
if (['predict', 'overload', 'compare'].includes(name)) prepareLoad()
const peers = { predict: preparePeers, chain: prepareChainPeers, 'python-tasks': prepareTaskPeers }[name]?.()
const program =
  name in fromSource
    ? ['--import', 'tsx', sourceOf(name)]
    : [join(root, 'test', 'bench', 'dist', `${name}.js`)]
const command = name === 'python-tasks' ? [python.python, sourceOf(name)] : [process.execPath, ...program]
const { status } = spawnSync(command[0], [...command.slice(1), ...args], {
  cwd: root,
  stdio: 'inherit',
  env: {
    ...process.env,
    ...python.env,
    ...services,
    ...(vhost === null ? {} : { TEST_AMQP_URL: vhost.url }),
    ...(otherVhost === null ? {} : { BENCH_OTHER_AMQP_URL: otherVhost.url }),
    ...peers,
    ...(name === 'console' ? { BENCH_CHROMIUM: ensureChromium() } : {}),
    CELERIAC_PYTHON: python.python,
  },
})
vhost?.close()
otherVhost?.close()
process.exit(status ?? 1)

async function ensureRedis() {
  if (!isGiven('Redis')) ensureInstalled(['Redis'])
  return (await openServers(['Redis'])).env
}

function fail(problem) {
  console.error(problem)
  process.exit(2)
}

/** These start Spark and Ray themselves. Ends the process. */
function runOnClusters() {
  const env = { ...process.env, ...ensureComputePlatforms() }
  const [interpreter, ...options] =
    name === 'compute' ? [process.execPath, '--import', 'tsx'] : [env.TEST_COMPUTE_PYTHON, '-W', 'ignore']
  const run = spawnSync(interpreter, [...options, sourceOf(name), ...args], {
    cwd: root,
    stdio: 'inherit',
    env,
  })
  process.exit(run.status ?? 1)
}

function sourceOf(benchmark) {
  return join(root, 'test', 'bench', fromSource[benchmark] ?? `src/${benchmark}.ts`)
}

/** What the program says of itself at its top: nothing to be kept the same in two places. */
function usageOf(benchmark) {
  const source = readFileSync(sourceOf(benchmark), 'utf8')
  const [, comment = ''] = /^\/\*\*\n(.*?)\n \*\//s.exec(source) ?? []
  return comment.replaceAll(/^ \* ?/gm, '')
}

/** The load generator, which nothing else needs. */
function prepareLoad() {
  const load = join(root, 'test', 'bench', 'load')
  execFileSync('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], {
    cwd: load,
    stdio: ['ignore', 2, 2],
  })
}

/** DBOS, and Temporal with its development server. */
function prepareChainPeers() {
  if (args.includes('--no-peers')) return {}
  const requirements = join(root, 'test', 'bench', 'python', 'chain-requirements.txt')
  const needsTemporal = !args.includes('--only') || args.some((arg) => arg.includes('temporal'))
  return {
    BENCH_PEER_PYTHON: ensureSideEnvironment('bench-chain', [requirements]),
    ...(needsTemporal && { BENCH_TEMPORAL: join(ensureCondaPackages('temporal'), 'temporal') }),
  }
}

function prepareTaskPeers() {
  const requirements = join(root, 'test', 'bench', 'python', 'tasks', 'requirements.txt')
  return { BENCH_PEER_PYTHON: ensureSideEnvironment('bench-tasks', [requirements]) }
}

/** FastAPI and Celery with scikit-learn. */
function preparePeers() {
  const requirements = join(root, 'test', 'bench', 'python', 'predict-requirements.txt')
  return {
    BENCH_PEER_PYTHON: ensureSideEnvironment('bench-predict', [requirements]),
    ...(args.some((arg) => arg.includes('costs')) && {
      BENCH_MINIO: join(ensureCondaPackages('minio'), 'minio'),
    }),
  }
}
