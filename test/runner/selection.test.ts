import { expect, test } from 'vitest'
import { classify, findTests, selectShard, shards } from '../../scripts/test/selection.mjs'
import { root } from '../support/processes.ts'
import { projectCommand } from '../support/project-command.ts'

const describeFile = ({ part, path }) => `${part.padEnd(12)} ${path}`
const list = async (...args) => (await projectCommand('test.mjs', [...args, '--list'])).trimEnd().split('\n')

test.each([
  ['apps/cli/test/a.test.ts', 'default'],
  ['test/e2e/a.e2e.ts', 'default'],
  ['packages/operators/tests/test_a.py', 'default'],
  ['packages/operators/tests/test_a_journey.py', 'ci'],
  ['test/outage/a.outage.ts', 'ci'],
  ['test/compute/a.journey.ts', 'ci'],
  ['test/compute/a.slow.ts', 'full'],
  ['packages/operators/tests_spark/test_a_slow.py', 'full'],
])('%s is in the tier %s', (path, tier) => {
  expect(classify(path).tier).toBe(tier)
})

test('every test of the full run is in exactly one shard', async () => {
  const tests = findTests(root)
  const dealt = Object.keys(shards).flatMap((name) => selectShard(tests, name))
  expect(dealt.map(describeFile).toSorted()).toEqual((await list('--all')).toSorted())
  expect(await list('--all', '--shard', 'slow-2')).toEqual(selectShard(tests, 'slow-2').map(describeFile))
})

test('CI runs every file that is not named as slow', async () => {
  const inCi = new Set(await list('--ci'))
  const outside = (await list('--all')).filter((line) => !inCi.has(line))
  expect(outside.filter((line) => !/^other-node |[._]slow\.(ts|py)$/.test(line))).toEqual([])
})

test('npm test selects no part that installs a browser or a cluster', async () => {
  const parts = new Set((await list()).map((line) => line.split(' ', 1)[0]))
  expect(parts).toEqual(new Set(['unit', 'integration', 'e2e', 'interop', 'python']))
})
