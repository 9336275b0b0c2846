// The parts of the suite, and the tier and shard of each test file. A file's suffix decides its tier.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'

/**
 * @typedef {'default' | 'ci' | 'full'} Tier `npm test`, `.ci/run` and `npm run test:full`; each includes those before it
 * @typedef {{ path: string, part: string, tier: Tier }} TestFile
 */

export const tiers = ['default', 'ci', 'full']

/** Any other test runs in CI. */
const tierSuffixes = {
  full: /(\.slow\.ts|_slow\.py)$/,
  default: /(\.(test|smoke)\.ts|_unit\.py)$/,
}

/** Files that run together. The first match counts. */
export const parts = {
  unit: { files: /\.test\.ts$/, what: 'pure code, no servers' },
  smoke: { files: /\.smoke\.ts$/, what: 'the main job, from an upload to a prediction' },
  integration: { files: /\.itest\.ts$/, what: 'packages against real servers and processes' },
  e2e: { files: /\.e2e\.ts$/, what: 'the platform as users meet it' },
  interop: { files: /\.interop\.ts$/, what: 'with Python Celery' },
  python: { files: /^packages\/operators\/tests\/(.+\/)?test_\w+\.py$/, what: 'the Python package' },
  chaos: {
    files: /\.(chaos|outage)\.ts$|^test\/(chaos|outage)\/.*\.slow\.ts$/,
    what: 'processes, servers and connections that break',
  },
  compute: { files: /^test\/compute\/.*\.(journey|slow)\.ts$/, what: 'Ray and Spark clusters' },
  journey: { files: /\.journey\.ts$/, what: 'browsers, object storage, installations, faults' },
  slow: { files: /\.slow\.ts$/, what: 'images, upgrades, fuzzing, large inputs' },
  spark: { files: /\/tests_spark\/test_\w+\.py$/, what: 'the operators that run on Spark' },
  'other-node': { what: 'unit and integration tests on other versions of Node.js' },
}

/**
 * The tests that CI does not run, by area. A file belongs to the first shard that matches its part or its path, so a new
 * file moves no other.
 */
export const shards = {
  console: /^other-node$|^test\/e2e\/console\//,
  versions: /^test\/(install|upgrade|deploy)\//,
  compute: /^(compute|spark|python)$|^packages\/executors\/|^test\/e2e\/training\//,
  faults: /^chaos$|^packages\/queue\/|^test\/(durable|model-check|postgres|schedules|simulation)\//,
  platform: /./,
}

/**
 * Integration tests of our own rules. They are not repeated on other versions of Node.js, because the repeated tests of
 * servers, processes, streams and time zones use the same parts of it.
 */
const ownRules = [
  /(\.prop|-model|\/every-route[\w-]*|\/api\/paths|\/(starts|simulation\/test)\/[\w-]+)\.itest\.ts$/,
  /^apps\/scheduler\/test\/(accounts|dags|housekeeping|iris|models|runs|tasks)\/(?!sso|run-events|silent-)/,
  /^apps\/cli\/test\/(data|tasks)\//,
  /^packages\/(core|engine|task-history)\/|^packages\/store\/test\/(pglite\.|task-history\/)/,
  /^packages\/queue\/test\/(canvas|failures|history|identity|limits|outbox|revocation)\//,
  /^packages\/queue\/test\/result\/(?!\w+-connection\.|redis\.|rpc\.)/,
  /^packages\/(serving\/test\/rows|workflows\/test\/dags)\//,
  /^examples\/|^test\/(model-check\/|runner\/|reading\/random-)/,
]

const isAboutOwnRules = (path) => path.endsWith('.itest.ts') && ownRules.some((pattern) => pattern.test(path))

/** @returns {TestFile | null} null if the file is no test */
export function classify(path) {
  const part = Object.keys(parts).find((name) => parts[name].files?.test(path))
  const tier = Object.keys(tierSuffixes).find((name) => tierSuffixes[name].test(path)) ?? 'ci'
  return part === undefined ? null : { path, part, tier }
}

/** @returns {TestFile[]} sorted by path. A file that is repeated on other versions of Node.js is listed again. */
export function findTests(root) {
  const tests = listFiles(root, ['packages', 'apps', 'examples', 'test'])
    .toSorted()
    .flatMap((path) => classify(path) ?? [])
  const repeat = (pattern, tier) =>
    tests
      .filter(({ path }) => pattern.test(path) && !isAboutOwnRules(path))
      .map(({ path }) => ({ path, part: 'other-node', tier }))
  // task-faults covers the heartbeat thread, which depends on Node.js's sockets.
  return [
    ...tests,
    ...repeat(/\/task-faults\.e2e\.ts$/, 'ci'),
    ...repeat(/\.(i?test|smoke)\.ts$|\/task-faults\.e2e\.ts$/, 'full'),
  ]
}

/** @param {readonly TestFile[]} tests @param {string} name @returns {TestFile[]} */
export function selectShard(tests, name) {
  const findShard = ({ part, path }) =>
    Object.keys(shards).find((each) => shards[each].test(part) || shards[each].test(path))
  return tests.filter((file) => file.tier === 'full' && findShard(file) === name)
}

function listFiles(root, folders) {
  return folders.flatMap((folder) =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = `${folder}/${entry.name}`
      if (!entry.isDirectory()) return [path]
      return /^(\.|node_modules$|dist$|build$)/.test(entry.name) ? [] : listFiles(root, [path])
    }),
  )
}
