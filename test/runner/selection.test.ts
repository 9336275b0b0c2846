import { load } from 'js-yaml'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { classify, findTests, selectShard, shards } from '../../scripts/test/selection.mjs'
import { root } from '../support/processes.ts'
import { projectCommand } from '../support/project-command.ts'

const describeFile = ({ part, path }) => `${part.padEnd(12)} ${path}`
const list = async (...args) => (await projectCommand('test.mjs', [...args, '--list'])).trimEnd().split('\n')

test.each([
  ['apps/cli/test/a.test.ts', 'default'],
  ['test/smoke/a.smoke.ts', 'default'],
  ['packages/operators/tests/test_a_unit.py', 'default'],
  ['packages/store/test/a.itest.ts', 'ci'],
  ['test/e2e/a.e2e.ts', 'ci'],
  ['packages/operators/tests/test_a.py', 'ci'],
  ['packages/operators/tests/test_a_journey.py', 'ci'],
  ['test/outage/a.outage.ts', 'ci'],
  ['test/compute/a.journey.ts', 'ci'],
  ['test/compute/a.slow.ts', 'full'],
  ['packages/operators/tests_spark/test_a_slow.py', 'full'],
])('%s is in the tier %s', (path, tier) => {
  expect(classify(path).tier).toBe(tier)
})

test('every test that CI does not run is in exactly one shard', async () => {
  const tests = findTests(root)
  const dealt = Object.keys(shards).flatMap((name) => selectShard(tests, name))
  expect(dealt.map(describeFile).toSorted()).toEqual((await list('--slow')).toSorted())
  expect(await list('--all', '--shard', 'faults')).toEqual(selectShard(tests, 'faults').map(describeFile))
})

test("a file's shard does not depend on the other files", () => {
  const tests = findTests(root)
  for (const name of Object.keys(shards))
    expect(tests.flatMap((file) => selectShard([file], name))).toEqual(selectShard(tests, name))
})

test('every file of npm test that Node.js runs is repeated on the newest version', () => {
  const tests = findTests(root)
  const repeated = new Set(tests.filter(({ part }) => part === 'other-node').map(({ path }) => path))
  const usual = tests.filter(({ tier, path }) => tier === 'default' && path.endsWith('.ts'))
  expect(usual.filter(({ path }) => !repeated.has(path))).toEqual([])
})

test('CI runs every file that is not named as slow', async () => {
  const inCi = new Set(await list('--ci'))
  const outside = (await list('--all')).filter((line) => !inCi.has(line))
  expect(outside.filter((line) => !/^other-node |[._]slow\.(ts|py)$/.test(line))).toEqual([])
})

test('npm test selects no part that needs a server, a browser or a cluster', async () => {
  const parts = new Set((await list()).map((line) => line.split(' ', 1)[0]))
  expect(parts).toEqual(new Set(['unit', 'smoke', 'python']))
})

test('the two jobs of the GitHub workflow together run each test of CI once, and the checks', async () => {
  const { options } = load(readFileSync(join(root, '.github/workflows/ci.yml'), 'utf8')).jobs.ci.strategy
    .matrix
  const [first, second] = await Promise.all(options.map((each) => list('--ci', ...each.split(' '))))
  const inCi = await list('--ci')
  expect(new Set([...first, ...second])).toEqual(new Set(inCi))
  expect(first.length + second.length).toBe(inCi.length)
  expect(options.filter((each) => each.includes('--checks'))).toHaveLength(1)
})
