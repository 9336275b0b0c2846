import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { installCommand } from '../../scripts/requirements.mjs'
import { readJunit } from '../../scripts/test/run-pytest.mjs'
import { failIfUnexplained, summarize } from '../../scripts/test/summary.mjs'
import { root } from '../support/processes.ts'

const sample = `
import { needs } from ${JSON.stringify(join(root, 'packages/testkit/src/requirements.ts'))}
test('passes', () => needs('tmux'))
test('lacks a server', () => needs('Redis'))
test.skip('is skipped', () => {})
describe('a suite without its server', () => {
  let server
  beforeAll(() => needs('RabbitMQ'))
  afterAll(() => server.close())
  describe('inside', () => test.each([1, 2])('%i', () => {}))
})
describe('a failure', () => {
  afterEach(() => needs('Redis'))
  test('stays one', () => expect(1).toBe(2))
})
describe('a broken hook', () => {
  afterAll(() => Promise.reject(new Error('no cleanup')))
  test('passes', () => {})
})`

test('vitest reports as left out only the tests that a missing program stopped', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'celeriac-left-out-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const [runner, reporters] = ['runner', 'reporter'].map((name) =>
    join(root, `scripts/test/vitest-${name}.mjs`),
  )
  const config = { test: { globals: true, runner, reporters } }
  writeFileSync(join(cwd, 'vitest.config.mjs'), `export default ${JSON.stringify(config)}`)
  writeFileSync(join(cwd, 'a.test.mjs'), sample)
  writeFileSync(join(cwd, 'b.test.mjs'), 'throw new Error("does not load")')
  writeFileSync(join(cwd, 'c.test.mjs'), 'test("passes", () => {})')
  writeFileSync(join(cwd, 'd.test.mjs'), sample.split('test.skip')[0])
  const env = { ...process.env, TEST_MISSING: 'RabbitMQ,Redis', CELERIAC_TEST_REPORT: join(cwd, 'report') }
  spawnSync(process.execPath, [join(root, 'node_modules/vitest/vitest.mjs'), 'run'], { cwd, env })
  const { failures, costs, ...rest } = JSON.parse(readFileSync(env.CELERIAC_TEST_REPORT, 'utf8'))
  expect({ ...rest, leftOut: rest.leftOut.toSorted() }).toEqual({
    passed: 4,
    leftOut: ['RabbitMQ', 'RabbitMQ', 'Redis', 'Redis'],
    skipped: ['a.test.mjs > is skipped'],
  })
  expect(costs['a.test.mjs']).toBeGreaterThan(0)
  expect(new Set(failures.map(({ name }) => name))).toEqual(
    new Set(['a.test.mjs > a broken hook', 'a.test.mjs > a failure > stays one', 'b.test.mjs']),
  )
})

test("pytest's report tells left-out tests from skipped and failed ones", () => {
  const cases = [
    '<properties><property name="file" value="t.py"/><property name="cpu_seconds" value="1.5"/></properties>',
    '<skipped message="needs MariaDB"/>',
    '<skipped message="later"/>',
    '<properties><property name="file" value="u.py"/></properties><error message="a &lt; b"/>',
    `<skipped message="collection skipped">('t.py', 0, 'Skipped: needs OpenMP')</skipped>`,
  ]
  const xml = cases.map((inner, index) => `<testcase classname="t" name="${index}">${inner}</testcase>`)
  expect(readJunit(`<testsuite>${xml.join('')}</testsuite>`)).toEqual({
    passed: 1,
    leftOut: ['MariaDB', 'OpenMP'],
    skipped: ['t > 2'],
    costs: { 't.py': 1.5 },
    failures: [{ name: 't > 3', message: 'a < b' }],
  })
})

const step = {
  name: 'unit',
  seconds: 1,
  passed: 5,
  failures: [],
  skipped: [],
  leftOut: ['Redis', 'Linux', 'Redis'],
}

test('the summary says what was left out and how to get it', () => {
  const { text, hasPassed } = summarize([step], { isStrict: false, leftovers: [] })
  expect(text).toMatch(
    /Left out: the tests that need Linux \(1\), Redis \(2\)\.\n.*\n.* install redis.*\n5 passed, 0 failed$/,
  )
  expect(hasPassed).toBe(true)
  expect(installCommand(['Redis', 'systemd'], 'darwin')).toBe('brew install redis')
})

test.each([
  ['a test is left out in CI', step, { isStrict: true }, 3],
  ['a test is skipped', { ...step, skipped: ['a'] }, {}, 1],
  ['a queue is left behind', step, { leftovers: ['queue a'] }, 1],
  ['a program fails without a failed test', failIfUnexplained('pytest', 2, step), {}, 1],
])('a run fails if %s', (_, outcome, run, failed) => {
  const { text, hasPassed } = summarize([outcome], { isStrict: false, leftovers: [], ...run })
  expect([text.split('\n').at(-1), hasPassed]).toEqual([`5 passed, ${failed} failed`, false])
})

test('the summary has the CPU time of each part, and the ten costliest files of all parts', () => {
  const small = Object.fromEntries(Array.from({ length: 9 }, (_, index) => [`small${index}`, index + 1]))
  const steps = [
    { ...step, leftOut: [], seconds: 61, cpuSeconds: 70, costs: { ...small, twice: 20, once: 30 } },
    { ...step, leftOut: [], name: 'again', costs: { twice: 20 } },
  ]
  const { text } = summarize(steps, { isStrict: false, leftovers: [] })
  expect(text).toMatch(/ 40 {2}twice\n +30 {2}once\n +9 {2}small8\n/)
  expect(text).toMatch(/ 2 {2}small1\n\n.*\n +1:01 +70 {2}unit: 5 tests\n +0:01 +- {2}again/)
})
