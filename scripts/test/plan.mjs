// The options of `npm test`, and the tests that a call selects.
import { existsSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../install.mjs'
import { findTests, parts, selectShard, shards, tiers } from './selection.mjs'
import { optionalPrograms } from './tools.mjs'

/** On two cores, once everything is installed. */
const minutes = { default: 5.5, ci: 51, full: 200 }

const nextTier = {
  default:
    'Next: `npm test -- --ci` adds the integration tests, and `npm test -- PATH` runs all tests of one folder.',
  ci: 'Next: `npm run test:full` adds the long tests.',
}

const usage = `npm test -- [options] [PATH…]   the default tests; with paths, every test in those files
npm run test:slow               the tests that continuous integration does not run
npm run test:full               every test; the same as --all
  --ci           the tests of continuous integration; also narrows paths and --only
  --checks       also check formatting, lint, types and unused code, beside the tests
  --only A,B     every test of these parts:
${Object.entries(parts)
  .map(([name, { what }]) => `                   ${name.padEnd(12)} ${what}`)
  .join('\n')}
  --shard NAME   one shard of test:slow: ${Object.keys(shards).join(', ')}
  --without A,B  leave out the tests that need these: ${optionalPrograms.join(', ')}
  --large        the tests of large things alone, with a file of a gigabyte
  --list         print the selected tests and run none
  --help

The tests start private servers from the installed programs. To use running ones, set TEST_AMQP_URL, TEST_DATABASE_URL,
TEST_REDIS_URL or TEST_MYSQL_URL. With --ci, --all, --slow or --shard, a test that is left out counts as failed.
TEST_SEED=N draws other examples for the property tests, TEST_SEED=random new ones.`

/**
 * Ends the process where the options ask for help or make no sense.
 *
 * @returns {Promise<{ files: import('./selection.mjs').TestFile[], without: string[], isStrict: boolean, isLarge: boolean, withChecks: boolean, minutes?: number, next?: string, tier: import('./selection.mjs').Tier }>}
 *   `isStrict`: nothing may be left out. `next` names the command of the next tier.
 */
export async function planOf(args) {
  const { values, positionals } = parseOptions(args)
  if (values.help) end(0, usage)
  const { shard } = values
  const only = values.only?.split(',')
  for (const name of only ?? []) checkChoice('only', name, Object.keys(parts))
  checkChoice('shard', shard, Object.keys(shards))
  const without = values.without?.split(',') ?? []
  for (const name of without) checkChoice('without', name, optionalPrograms)

  const tests = findTests(root)
  const paths = values.large ? ['test/e2e/data/large'] : positionals.map(inRoot)
  const unknown = paths.find((path) => !tests.some((file) => file.path.includes(path)))
  if (unknown !== undefined) end(2, `no test has ${unknown} in its path`)
  const isNarrowed = paths.length > 0 || only !== undefined || shard !== undefined || values.slow
  const tier = values.ci ? 'ci' : values.all || isNarrowed ? 'full' : 'default'
  const chosenTiers = tiers.slice(values.slow ? 2 : 0, tiers.indexOf(tier) + 1)
  const files = (shard === undefined ? tests : selectShard(tests, shard))
    .filter((file) => chosenTiers.includes(file.tier))
    .filter(({ part }) =>
      only === undefined ? paths.length === 0 || part !== 'other-node' : only.includes(part),
    )
    .filter((file) => paths.length === 0 || paths.some((path) => file.path.includes(path)))
  if (files.length === 0) end(2, `no test matches all of: ${args.join(' ')}`)
  if (values.list) {
    // The list is longer than a pipe's buffer, so an immediate exit would cut it off.
    const list = files.map(({ part, path }) => `${part.padEnd(12)} ${path}\n`).join('')
    await new Promise((done) => process.stdout.write(list, done))
    process.exit(0)
  }
  return {
    files,
    without,
    isStrict: Boolean(values.ci || values.all || values.slow || shard),
    isLarge: values.large === true,
    withChecks: values.checks === true,
    tier,
    ...(!isNarrowed && { minutes: minutes[tier], next: nextTier[tier] }),
  }
}

function parseOptions(args) {
  try {
    return parseArgs({
      args,
      allowPositionals: true,
      options: {
        only: { type: 'string' },
        shard: { type: 'string' },
        without: { type: 'string' },
        slow: { type: 'boolean' },
        ci: { type: 'boolean' },
        checks: { type: 'boolean' },
        list: { type: 'boolean' },
        all: { type: 'boolean' },
        large: { type: 'boolean' },
        help: { type: 'boolean', short: 'h' },
      },
    })
  } catch (error) {
    return end(2, `${error.message}\n\n${usage}`)
  }
}

function checkChoice(option, value, choices) {
  if (value !== undefined && !choices.includes(value))
    end(2, `--${option} takes one of: ${choices.join(', ')}`)
}

/** As paths are written from the root of the repository, where they are those of something that is there. */
const inRoot = (path) => (existsSync(path) ? relative(root, resolve(path)) : path)

function end(code, text) {
  ;(code === 0 ? console.log : console.error)(text)
  process.exit(code)
}
