// The table of what each test file costs, and the cap of each tier. Costs are CPU seconds on the reference processor, an
// Intel Xeon at 2.0 GHz. docs/contributing/testing.md explains how the caps follow from minutes.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { checkNames } from './run-checks.mjs'
import { findTests, selectShard, shards } from './selection.mjs'

/**
 * @typedef {import('./selection.mjs').TestFile} TestFile
 * @typedef {Map<string, number>} Costs CPU seconds by the path of a test file or the command of a check
 */

/** `.ci/run` includes the tests of `npm test`. The shards together are `npm run test:slow`. */
const caps = { default: 400, ci: 4_800, full: 15_000, shard: 4_000 }

const tablePath = 'test/costs.tsv'
const heading = '# CPU seconds on an Intel Xeon at 2.0 GHz. Refresh rows with: npm test -- --record PATH\n'

/** A unit test file gets a row from this cost on. A cheaper one counts with the mean of such files. */
const unitSeconds = { ownRow: 1.5, mean: 0.2 }
/** With fewer rows, the median would follow the few files that somebody has just changed. */
const rowsForSpeed = 20

/** @param {TestFile} file @returns {boolean} whether its kind may start servers and processes */
const isHeavy = ({ part, tier }) => part === 'smoke' || (tier !== 'default' && part !== 'other-node')

/** @param {string} root @returns {Costs} */
export function readCosts(root) {
  const costs = new Map()
  for (const [index, line] of readFileSync(join(root, tablePath), 'utf8').split(/\r?\n/).entries()) {
    if (line === '' || line.startsWith('#')) continue
    const [, seconds, name] = /^(\d+(?:\.\d+)?)\t(.+)$/.exec(line) ?? []
    if (name === undefined || costs.has(name))
      throw new Error(`${tablePath}:${index + 1}: expected seconds, a tab and a name that has no other row`)
    costs.set(name, Number(seconds))
  }
  return costs
}

/** @param {readonly TestFile[]} tests @returns {{ known: Set<string>, required: Set<string> }} the names of rows */
function listRowNames(tests) {
  const toNames = (files) => new Set([...checkNames, ...files.map(({ path }) => path)])
  return { known: toNames(tests), required: toNames(tests.filter(isHeavy)) }
}

/** @param {readonly TestFile[]} tests @param {Costs} costs @returns {{ name: string, seconds: number, cap: number }[]} */
function sumTiers(tests, costs) {
  const inTiers = (...names) => tests.filter(({ tier }) => names.includes(tier))
  const sum = (name, cap, files, checks = []) => {
    const rows = [...checks, ...files.map(({ path }) => path)].map(
      (row) => costs.get(row) ?? unitSeconds.mean,
    )
    return { name, cap, seconds: Math.round(rows.reduce((total, seconds) => total + seconds, 0)) }
  }
  return [
    sum('npm test', caps.default, inTiers('default')),
    sum('.ci/run', caps.ci, inTiers('default', 'ci'), checkNames),
    sum('npm run test:slow', caps.full, inTiers('full')),
    ...Object.keys(shards).map((name) => sum(`the shard ${name}`, caps.shard, selectShard(tests, name))),
  ]
}

/** @param {readonly TestFile[]} tests @param {Costs} costs @returns {string[]} each problem with its fix */
export function checkBudget(tests, costs) {
  const { known, required } = listRowNames(tests)
  const toArgument = (name) => (checkNames.includes(name) ? '--checks' : name)
  return [
    ...[...required]
      .filter((name) => !costs.has(name))
      .map((name) => `${name} has no row in ${tablePath}. Run: npm test -- --record ${toArgument(name)}`),
    ...[...costs.keys()]
      .filter((name) => !known.has(name))
      .map((name) => `${name} does not exist. Rename or delete its row in ${tablePath}.`),
    ...sumTiers(tests, costs)
      .filter(({ seconds, cap }) => seconds > cap)
      .map(
        ({ name, seconds, cap }) =>
          `${name} costs ${seconds} CPU seconds, but its cap is ${cap}. Shorten a test.`,
      ),
  ]
}

/**
 * Finds how many times faster than the reference this processor is. A large run measures that and saves it for small runs.
 *
 * @param {string} root @param {Costs} measured @param {Costs} costs @returns {number | undefined}
 */
function calibrate(root, measured, costs) {
  const path = join(root, '.cache', 'test-speed.json')
  const processor = cpus()[0]?.model ?? ''
  // A small file's cost depends on whether an earlier file has already loaded its imports.
  const ratios = [...measured]
    .filter(([name, seconds]) => seconds > 0 && costs.get(name) >= 2 * unitSeconds.ownRow)
    .map(([name, seconds]) => costs.get(name) / seconds)
    .toSorted((a, b) => a - b)
  if (ratios.length >= rowsForSpeed)
    writeFileSync(path, JSON.stringify({ [processor]: ratios[Math.floor(ratios.length / 2)] }))
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8'))[processor] : undefined
}

/** @param {string} root @returns {boolean} whether a run of a few files can be scaled to the reference */
export const isCalibrated = (root) => calibrate(root, new Map(), new Map()) !== undefined

/** @param {string} root @param {Costs} costs @returns {string[]} lines about what is left of each cap */
function writeCosts(root, costs) {
  const tests = findTests(root)
  const { known, required } = listRowNames(tests)
  const rows = [...costs]
    .filter(([name, seconds]) => required.has(name) || (known.has(name) && seconds >= unitSeconds.ownRow))
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, seconds]) => `${seconds.toFixed(seconds < 10 ? 1 : 0)}\t${name}\n`)
  writeFileSync(join(root, tablePath), heading + rows.join(''))
  return [
    `   CPU s     cap  as now recorded in ${tablePath}`,
    ...sumTiers(tests, readCosts(root)).map(({ name, seconds, cap }) => formatRow(seconds, cap, name)),
  ]
}

/**
 * Compares a run with the table, or writes it there.
 *
 * @param {string} root
 * @param {readonly import('./summary.mjs').Outcome[]} steps
 * @param {{ shouldRecord: boolean }} options
 * @returns {string[]} lines for the summary
 */
export function reviewCosts(root, steps, { shouldRecord }) {
  // A file that stopped early would get too low a row, and another version of Node.js would pass for another processor.
  const measured = new Map(
    steps
      .filter(({ isRepeat }) => !isRepeat)
      .flatMap(({ costs = {}, incomplete = [] }) =>
        Object.entries(costs).filter(([name]) => !incomplete.includes(name)),
      ),
  )
  const costs = readCosts(root)
  const speed = calibrate(root, measured, costs)
  if (speed === undefined) return []
  const scaled = [...measured].map(([name, seconds]) => [name, seconds * speed])
  const grown = scaled
    .filter(([name, seconds]) => seconds > 1.5 * (costs.get(name) ?? 0) + 5)
    .toSorted(([, a], [, b]) => b - a)
    .map(([name, seconds]) => formatRow(seconds, costs.get(name), name))
  return [
    `This processor (${cpus()[0]?.model}) has ${speed.toFixed(2)} times the speed of the one in ${tablePath}.`,
    ...(grown.length > 0 ? ['  scaled     row  files that cost far more than their row', ...grown] : []),
    ...(shouldRecord ? writeCosts(root, new Map([...costs, ...scaled])) : []),
    '',
  ]
}

/** @param {number} seconds @param {number | undefined} bound @param {string} name @returns {string} */
const formatRow = (seconds, bound, name) =>
  `${[seconds, bound].map((value) => (value?.toFixed(0) ?? '-').padStart(8)).join('')}  ${name}`
