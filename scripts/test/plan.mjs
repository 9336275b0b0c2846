// The options of `npm test`, the parts of the suite, and the tests that a call selects.
import { existsSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../install.mjs'
import { assignTiers, listFiles, selectTiers } from './selection.mjs'
import { otherNodeTiers, tiers } from './tiers.mjs'

/** `tier` applies to the files of a part that tiers.mjs does not name. */
const parts = {
  unit: { tier: 'quick', files: /\.test\.ts$/, what: 'pure code, no services' },
  integration: {
    tier: 'quick',
    files: /\.itest\.ts$/,
    what: 'packages against RabbitMQ, PostgreSQL and Redis',
  },
  e2e: { tier: 'quick', files: /\.e2e\.ts$/, what: 'the platform as users meet it' },
  interop: { tier: 'quick', files: /\.interop\.ts$/, what: 'with Python Celery' },
  python: {
    tier: 'quick',
    files: /^packages\/operators\/tests\/(.+\/)?test_\w+\.py$/,
    what: 'the operators',
  },
  chaos: {
    tier: 'full',
    files: /\.(chaos|outage)\.ts$/,
    what: 'processes, servers and connections that break',
  },
  slow: {
    tier: 'full',
    files: /^(?!test\/compute\/).*\.slow\.ts$/,
    what: 'whole journeys, browsers, images, fuzzing, large things: *.slow.ts',
  },
  compute: { tier: 'full', files: /^test\/compute\/.*\.slow\.ts$/, what: 'the executor dc on Ray and Spark' },
  spark: { tier: 'full', files: /\/tests_spark\/test_\w+\.py$/, what: 'the operators that run on Spark' },
  'other-node': { what: 'unit and integration tests on the oldest and the newest Node.js' },
}
const names = Object.keys(parts)

/** `minutes` are those on two cores. */
const runs = {
  quick: { tiers: ['quick'], minutes: 5 },
  ci: { tiers: ['quick', 'ci'], minutes: 22 },
  slow: { tiers: ['ci', 'full'], minutes: 110 },
  all: { tiers: ['quick', 'ci', 'full'], minutes: 115 },
}

const usage = `npm test -- [options] [PATH…]   the quick tests; with paths, every test in those files
npm run test:slow               the tests that npm test leaves out
npm run test:full               every test; the same as --all
  --ci           the tests of continuous integration: see scripts/test/tiers.mjs; also narrows paths and --only
  --checks       also check formatting, lint, types, unused code and links, beside the tests
  --only PART    every test of one part:
${names.map((name) => `                   ${name.padEnd(12)} ${parts[name].what}`).join('\n')}
  --large        the tests of large things alone, with a file of a gigabyte
  --list         print the selected tests and run none
  --help

Services: TEST_AMQP_URL, TEST_DATABASE_URL, TEST_REDIS_URL and TEST_MYSQL_URL name them; without these those on
localhost are used, or installed and started.
TEST_SEED=N draws other examples for the property tests, TEST_SEED=random new ones.`

/**
 * Ends the process where the options ask for help or make no sense.
 *
 * @returns {{ files: Selected[], onOtherNode: Selected[], isWhole: boolean, isLarge: boolean, withChecks: boolean, minutes?: number }}
 *   `isWhole`: the quick tests and the other versions of Node.js are both part of the run
 * @typedef {import('./selection.mjs').Selected} Selected
 */
export function planOf(args) {
  let values, positionals
  try {
    ;({ values, positionals } = parseArgs({
      args,
      allowPositionals: true,
      options: {
        only: { type: 'string' },
        slow: { type: 'boolean' },
        ci: { type: 'boolean' },
        checks: { type: 'boolean' },
        list: { type: 'boolean' },
        all: { type: 'boolean' },
        large: { type: 'boolean' },
        help: { type: 'boolean', short: 'h' },
      },
    }))
  } catch (error) {
    end(2, `${error.message}\n\n${usage}`)
  }
  if (values.help) end(0, usage)
  if (values.only !== undefined && !names.includes(values.only))
    end(2, `--only takes one of: ${names.join(', ')}`)
  const plan = choose(values, values.large ? ['test/e2e/large'] : positionals.map(inRoot))
  const selected = [...plan.files, ...plan.onOtherNode.map((file) => ({ ...file, part: 'other-node' }))]
  if (selected.length === 0) end(2, `there are no such tests in ${positionals.join(', ')}`)
  if (values.list) end(0, selected.map(describe).join('\n'))
  return { ...plan, isLarge: values.large === true, withChecks: values.checks === true }
}

function choose(values, paths) {
  const { tests, journeys } = findTests()
  const unknown = paths.find((path) => !tests.some((file) => file.path.includes(path)))
  if (unknown !== undefined) end(2, `no test has ${unknown} in its path`)
  const inPaths = tests.filter((file) => paths.length === 0 || paths.some((path) => file.path.includes(path)))
  const everything = selectTiers(inPaths, runs[values.ci ? 'ci' : 'all'].tiers)
  const inParts = (...chosen) => everything.filter(({ part }) => chosen.includes(part))
  const packages = inParts('unit', 'integration')
  const journeysInCi = selectTiers(journeys, ['ci'])
  if (values.only === 'other-node')
    return { files: [], onOtherNode: values.ci ? journeysInCi : packages, isWhole: false }
  if (values.only !== undefined) return { files: inParts(values.only), onOtherNode: [], isWhole: false }
  if (paths.length > 0) return { files: everything, onOtherNode: [], isWhole: false }
  const name = ['all', 'ci', 'slow'].find((option) => values[option]) ?? 'quick'
  const both = [...packages, ...selectTiers(journeys, ['ci', 'full'])]
  return {
    files: selectTiers(tests, runs[name].tiers),
    onOtherNode: { quick: [], ci: journeysInCi, slow: both, all: both }[name],
    isWhole: name === 'all' || name === 'ci',
    minutes: runs[name].minutes,
  }
}

function findTests() {
  const files = listFiles(root).flatMap((path) => {
    const part = names.find((name) => parts[name].files?.test(path))
    return part === undefined ? [] : [{ path, part, tier: parts[part].tier }]
  })
  try {
    const unnamed = files.map((file) => ({ ...file, tier: 'none' }))
    return {
      tests: assignTiers(root, files, tiers),
      journeys: assignTiers(root, unnamed, otherNodeTiers),
    }
  } catch (error) {
    console.error(`scripts/test/tiers.mjs: ${error.message}`)
    return end(2, '0 passed, 1 failed')
  }
}

const describe = ({ part, path, only, except, titles = only ?? except ?? [] }) =>
  [
    `${part.padEnd(12)} ${path}`,
    ...titles.map((title) => `${' '.repeat(15)}${only ? 'only' : 'not'}: ${title}`),
  ].join('\n')

/** As paths are written from the root of the repository, where they are those of something that is there. */
const inRoot = (path) => (existsSync(path) ? relative(root, resolve(path)) : path)

function end(code, text) {
  ;(code === 0 ? console.log : console.error)(text)
  process.exit(code)
}
