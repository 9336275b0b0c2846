// `npm test`: installs what is missing, finds or starts the services, runs the tests and says how many passed. Its options
// are in test/plan.mjs; `--help` prints them. A skipped test counts as failed under CI.
import { mkdirSync, rmSync } from 'node:fs'
import { dirname, delimiter, join } from 'node:path'
import { build, ensurePackages, root } from './install.mjs'
import { ensurePython } from './python-env.mjs'
import { environmentOf, seedOf } from './test/environment.mjs'
import { planOf } from './test/plan.mjs'
import { runChecks } from './test/run-checks.mjs'
import { runPytest } from './test/run-pytest.mjs'
import { runVitest } from './test/run-vitest.mjs'
import { ensureTools } from './test/tools.mjs'

const { files, onOtherNode, isWhole, isLarge, withChecks, minutes } = planOf(process.argv.slice(2))
const parts = [...new Set(files.map(({ part }) => part)), ...(onOtherNode.length > 0 ? ['other-node'] : [])]
const has = (...names) => names.some((name) => parts.includes(name))
const isCi = process.env.CI === 'true'
const seed = seedOf(process.env)
const howLong = minutes ? `; about ${minutes} minutes on two cores, plus installing what is missing` : ''
console.log(
  `Tests: ${parts.toSorted().join(', ')}${howLong}.\n` +
    `Property tests have the seed ${seed} (TEST_SEED). Other parts and options: npm test -- --help\n`,
)

// What keeps the tests from running is a failure as well: services that cannot be started, sources that do not compile.
const noteEarlyEnd = (code) => code !== 0 && console.log('0 passed, 1 failed')
process.on('exit', noteEarlyEnd)

const reports = join(root, '.cache', 'reports')
rmSync(reports, { recursive: true, force: true })
mkdirSync(reports, { recursive: true })
ensurePackages()
build()

/** Each with its name, its counts, what failed, and how long it took. */
const steps = []
let isInterrupted = false
const checks = withChecks ? run('checks, beside the tests', runChecks) : null
const python = await ensurePython({ root, log: console.error, test: true })
const { ensureServices } = await import('./services.mjs')
const { openTestRun } = await import('./test/leftovers.mjs')
const services = parts.some((part) => part !== 'unit') ? await ensureServices({ withMariadb: true }) : null
const tools = ensureTools(has)
const testRun = services && openTestRun(services)
const { createTemplateDatabase } = await import('./test/template-database.mjs')
const template =
  testRun && (await createTemplateDatabase(services.TEST_DATABASE_URL, testRun.env.TEST_RUN_ID))
const env = {
  ...environmentOf(process.env),
  ...services,
  ...testRun?.env,
  ...template?.env,
  ...tools.env,
  CELERIAC_PYTHON: python.python,
  TEST_SEED: seed,
  ...(isLarge ? { LARGE_MB: '1024' } : {}),
}

// Ctrl-C also reaches the running step. Once that has ended, the run still deletes its virtual host and databases.
process.once('SIGINT', () => (isInterrupted = true))

// A version of this one's own line takes its place in a whole run: the same tests on both would show nothing more.
const standIn = isWhole ? tools.otherNodes.find(({ isNear }) => isNear) : undefined
const inParts = (...names) => files.filter(({ part }) => names.includes(part))
await vitest(inParts('unit'), standIn)
await vitest(inParts('integration', 'e2e', 'interop'), standIn)
// The long tests wait for much of their time, and Python's tests compute.
const pythonTests = pytest('python', python.python, 2)
// The checks read the compiled files, which the slow test of packing rewrites.
await checks
await Promise.all([pythonTests, vitest(inParts('chaos', 'slow'))])
await vitest(inParts('compute'))
await pytest('spark', env.TEST_COMPUTE_PYTHON, 1)
for (const node of tools.otherNodes) if (node !== standIn) await vitest(onOtherNode, node)
await template?.drop()
const leftovers = (await testRun?.close()) ?? []
if (isInterrupted) process.exit(130)
finish()

async function vitest(chosen, node) {
  if (chosen.length === 0) return
  const projects = [...new Set(chosen.map(({ part }) => part))]
  const name = `${projects.join(', ')}${node === undefined ? '' : ` on Node.js ${node.version}`}`
  const report = join(reports, `${name.replace(/,? /g, '-')}.json`)
  // What a test starts as `node` is that version too.
  const PATH = node === undefined ? env.PATH : `${dirname(node.program)}${delimiter}${env.PATH}`
  // Extra certificates double the time that Node.js needs to start, and only slow tests install npm packages.
  const NODE_EXTRA_CA_CERTS = projects.includes('slow') ? env.NODE_EXTRA_CA_CERTS : undefined
  const options = { files: chosen, report, env: { ...env, PATH, NODE_EXTRA_CA_CERTS }, node: node?.program }
  await run(name, () => runVitest(options))
}

async function pytest(name, interpreter, processes) {
  if (!has(name)) return
  const report = join(reports, `${name}.xml`)
  const options = { python: interpreter, processes, files: inParts(name), seed, report }
  await run(name, () => runPytest({ ...options, env: { ...env, ...python.env } }))
}

async function run(name, work) {
  if (isInterrupted) return
  const startedAt = performance.now()
  const result = await work()
  steps.push({ name, ...result, seconds: (performance.now() - startedAt) / 1_000 })
}

function finish() {
  process.off('exit', noteEarlyEnd)
  const sum = (key) => steps.reduce((total, step) => total + step[key], 0)
  const skipped = sum('skipped')
  const failed = sum('failed') + (isCi ? skipped : 0) + Number(leftovers.length > 0)
  // What failed, said once more: who reads only the last lines of a log must find it there.
  for (const { name, failures } of steps)
    for (const failure of failures)
      console.log(`FAILED ${failure.name} (${name})\n${failure.message.replace(/^/gm, '  ')}`)
  if (leftovers.length > 0) console.log(['FAILED tests left behind, now deleted:', ...leftovers].join('\n  '))
  console.log()
  for (const step of steps) console.log(`${timeOf(step.seconds)}  ${step.name}: ${step.passed} tests`)
  if (skipped > 0) console.log(`${skipped} skipped${isCi ? ' (counted as failed)' : ''}`)
  console.log(`${sum('passed')} passed, ${failed} failed`)
  process.exit(failed > 0 || sum('passed') === 0 ? 1 : 0)
}

function timeOf(seconds) {
  const whole = Math.round(seconds)
  return `${String(Math.floor(whole / 60)).padStart(3)}:${String(whole % 60).padStart(2, '0')}`
}
