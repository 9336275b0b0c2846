// `npm test`: installs the packages, starts private servers, runs the tests and says how many passed. Its options are in
// test/plan.mjs; `--help` prints them.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, delimiter, join } from 'node:path'
import { build, ensurePackages, root } from './install.mjs'
import { ensurePython } from './python-env.mjs'
import { findMissing, findProgram } from './requirements.mjs'
import { isGiven, openServers, serverNames } from './services.mjs'
import { requireOperatorSystem } from './system.mjs'
import { readMachineSeconds, startMeter, takeChildSeconds } from './test/cpu-time.mjs'
import { environmentOf, seedOf } from './test/environment.mjs'
import { repeatingVersions } from './test/other-node.mjs'
import { planOf } from './test/plan.mjs'
import { runChecks } from './test/run-checks.mjs'
import { runVitest } from './test/run-vitest.mjs'
import { classify } from './test/selection.mjs'
import { adviseOn, summarize } from './test/summary.mjs'
import { ensureTools, optionalPrograms } from './test/tools.mjs'

requireOperatorSystem('npm test')
const { files, without, isStrict, isLarge, withChecks, minutes, next, tier } = await planOf(
  process.argv.slice(2),
)
const parts = [...new Set(files.map(({ part }) => part))]
const has = (...names) => names.some((name) => parts.includes(name))
const takeMachineSeconds = startMeter(readMachineSeconds)
const seed = seedOf(process.env)
const howLong = minutes ? `; about ${minutes} minutes on two cores, plus installing what is missing` : ''
console.log(
  `Tests: ${parts.toSorted().join(', ')}${howLong}.\n` +
    `Property tests have the seed ${seed} (TEST_SEED). Other parts and options: npm test -- --help\n`,
)

// What keeps the tests from running is a failure as well: services that cannot be started, sources that do not compile.
const noteEarlyEnd = (code) => code !== 0 && console.log('0 passed, 1 failed')
process.on('exit', noteEarlyEnd)

const tools = ensureTools(has, isStrict, tier)
const missing = [...new Set([...without, ...findMissing(optionalPrograms).filter((name) => !isGiven(name))])]
// In the default tier, only the smoke test uses servers.
const isLight = files.every((file) => file.tier === 'default')
const wanted = isLight ? (has('smoke') ? ['RabbitMQ', 'PostgreSQL'] : []) : serverNames
const lacking = isLight ? wanted.filter((name) => missing.includes(name)) : missing
if (lacking.length > 0)
  console.log([`Leaving out the tests that need ${lacking.join(', ')}.`, ...adviseOn(lacking), ''].join('\n'))

mkdirSync(join(root, '.cache'), { recursive: true })
// Test files share costly set-up through this folder. Inside the checkout, an installation would find our node_modules.
const runFolder = mkdtempSync(join(tmpdir(), 'celeriac-run-'))
process.on('exit', () => rmSync(runFolder, { recursive: true, force: true }))
ensurePackages()
build()
const python = await ensurePython({ root, log: console.error, test: true })
takeChildSeconds() // Installing and building belong to no part.

/** Each with its name, its counts, what failed, and how long it took. */
const steps = []
let isInterrupted = false
const checks = withChecks ? run('checks, beside the tests', runChecks) : null
// These import packages, so they can be loaded only now.
const { openTestRun } = await import('./test/leftovers.mjs')
const { runPytest } = await import('./test/run-pytest.mjs')
const { createTemplateDatabase } = await import('./test/template-database.mjs')
const { ensureEmbeddedTemplate } = await import('../packages/testkit/dist/embedded-database.js')
const [servers] = await Promise.all([
  openServers(wanted.filter((name) => !missing.includes(name))),
  has('integration', 'e2e', 'journey') && ensureEmbeddedTemplate(),
])
const testRun = openTestRun(servers.env)
const databaseUrl = servers.env.TEST_DATABASE_URL
const template = databaseUrl && (await createTemplateDatabase(databaseUrl, testRun.env.TEST_RUN_ID))
// Backups start pg_dump, which Homebrew keeps out of the PATH.
const dumper = findProgram('pg_dump')
const env = {
  ...environmentOf(process.env),
  ...(dumper && { PATH: `${process.env.PATH}${delimiter}${dirname(dumper)}` }),
  ...testRun.env,
  ...template?.env,
  ...tools.env,
  CELERIAC_PYTHON: python.python,
  TEST_MISSING: missing.join(','),
  TEST_RUN_FOLDER: runFolder,
  TEST_SEED: seed,
  ...(isLarge ? { LARGE_MB: '1024' } : {}),
}

// Ctrl-C also reaches the running step. Once that has ended, the run still deletes its virtual host and databases.
process.once('SIGINT', () => (isInterrupted = true))

// A version of this one's own line takes its place in a whole run: the same tests on both would show nothing more.
const standIn = isStrict ? tools.otherNodes.find(({ isNear }) => isNear) : undefined
const inParts = (...names) => files.filter(({ part }) => names.includes(part))
await vitest(inParts('unit'), standIn)
await vitest(inParts('integration', 'e2e', 'interop'), standIn)
// The smoke test and the clusters leave processor time unused, whereas the journeys fill two cores by themselves.
await Promise.all([pytest('python', python.python, 2), vitest(inParts('smoke', 'compute'))])
// The checks read the compiled files, which the test of packing rewrites.
await checks
await vitest(inParts('journey', 'slow'))
// Beside other work, one-second heartbeats would fail and add faults that these tests did not plan.
await vitest(inParts('chaos'))
const spark = pytest('spark', env.TEST_COMPUTE_PYTHON, 1)
for (const node of tools.otherNodes.filter((each) => each !== standIn)) {
  const repeated = inParts('other-node').filter((file) => repeatingVersions[file.tier].includes(node.version))
  await vitest(
    repeated.map(({ path }) => classify(path)),
    node,
  )
}
await spark
await template?.drop()
const leftovers = await testRun.close()
await servers.stop()
if (isInterrupted) process.exit(130)
process.off('exit', noteEarlyEnd)
// A test that found one server and lacked the next was stopped before it could clean up.
const hadAllServers = !wanted.some((name) => missing.includes(name))
const { text, hasPassed } = summarize(steps, {
  isStrict,
  next,
  leftovers: hadAllServers ? leftovers : [],
  total: { seconds: process.uptime(), cpuSeconds: takeMachineSeconds() },
})
console.log(text)
process.exitCode = hasPassed ? 0 : 1

async function vitest(chosen, node) {
  if (chosen.length === 0) return
  const projects = [...new Set(chosen.map(({ part }) => part))]
  const name = `${projects.join(', ')}${node === undefined ? '' : ` on Node.js ${node.version}`}`
  const report = join(runFolder, `${name.replace(/,? /g, '-')}.json`)
  // What a test starts as `node` is that version too.
  const PATH = node === undefined ? env.PATH : `${dirname(node.program)}${delimiter}${env.PATH}`
  // Extra certificates double the time that Node.js needs to start, and only these parts install npm packages.
  const NODE_EXTRA_CA_CERTS = projects.some((part) => part === 'journey' || part === 'slow')
    ? env.NODE_EXTRA_CA_CERTS
    : undefined
  const options = { files: chosen, report, env: { ...env, PATH, NODE_EXTRA_CA_CERTS }, node: node?.program }
  await run(name, () => runVitest(options))
}

async function pytest(name, interpreter, processes) {
  if (!has(name)) return
  const report = join(runFolder, `${name}.xml`)
  const options = { python: interpreter, processes, files: inParts(name), seed, report }
  await run(name, () => runPytest({ ...options, env: { ...env, ...python.env } }))
}

async function run(name, work) {
  if (isInterrupted) return
  console.log(`\nStarting: ${name}`)
  const startedAt = performance.now()
  const result = await work()
  steps.push({ name, ...result, seconds: (performance.now() - startedAt) / 1_000 })
}
