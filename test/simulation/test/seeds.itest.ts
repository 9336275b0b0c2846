import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { hasFlows } from '../src/flows/draw-flows.ts'
import { simulateSeed } from '../src/simulate-seed.ts'

const run = promisify(execFile)
const root = join(import.meta.dirname, '..', '..', '..')

/** The command that people use. Its exit code is that of the program. */
const simulate = (...args: string[]): Promise<{ readonly stdout: string }> =>
  run(process.execPath, [join(root, 'scripts', 'simulate.mjs'), ...args], { cwd: root, maxBuffer: 2 ** 26 })

const workflowSteps = [
  ...['wait_due', 'not_yet', 'decided', 'child_ended', 'skip_requested', 'run_timed_out'].map(
    (event) => new RegExp(`applied ${event}`),
  ),
  /ignored decided/,
  /run\.force_cancel/,
  /creates .*op-\d\.\d#\d of child/,
  /creates .* of grandchild/,
  /creates .* of follower-2/,
]

// mutations.slow.ts has thousands of new seeds, and every planted bug.
test('a few dozen seeds violate nothing', async () => {
  const { stdout } = await simulate('--seeds', '24', '--jobs', '1')
  expect(stdout).toContain('24 seeds in')
  expect(stdout).toContain(': 0 violations')
})

test('a planted bug makes a seed fail, and its story ends with the violation and how to see it again', async () => {
  const story = await simulate('--mutations', '--only', 'publish-before-commit', '--seed', '4', '--trace')
  expect(story.stdout).toContain('seed 4: stored_before_sent violated')
  expect(story.stdout).toContain('weather')
})

test('the seeds with workflows reach every kind of wait, request and start', async () => {
  let missing = workflowSteps
  const story = (_, what) => void (missing = missing.filter((step) => !step.test(what)))
  for (let seed = 1; seed < 2_000 && missing.length > 0; seed++)
    if (hasFlows(seed)) await simulateSeed(seed, { story })
  expect(missing).toEqual([])
})

// In all but the first, the hash of a child's id decides whether a scheduler asks the database about it.
test.each([12, 50, 188, 204, 384])(
  'seed %i has child runs, and gives the same steps each time',
  async (seed) => {
    const told: string[] = []
    const first = await simulateSeed(seed, { story: (_, what) => told.push(what) })
    expect(told).toContainEqual(expect.stringMatching(/executes run-\d+-\d\/op-[\d.]+#\d+\/op-/))
    expect(await simulateSeed(seed)).toEqual(first)
  },
)

test('a child that ends in a commit whose answer is lost leaves room for the next child', async () => {
  expect((await simulateSeed(290)).violation).toBeNull()
})

test('copies of a message that kills its worker are gone in the end, though they outlive their run', async () => {
  expect((await simulateSeed(580)).violation).toBeNull()
})

test('a worker whose heartbeats are all lost may lose its lease', async () => {
  expect((await simulateSeed(63_019_373)).violation).toBeNull()
})

test('a message that kills one worker after the other is not taken for lost', async () => {
  expect((await simulateSeed(5_049)).violation).toBeNull()
})

test.each([
  [55, 'the retries of a bad worker go to the sound ones'],
  [58, 'a worker that is set aside runs the operator that fits no other'],
  [79, 'a worker is called back when the last sound one leaves'],
  [82, 'broken code sets nobody aside'],
  [106, 'failures from before a takeover count against a worker'],
  [5_007_722, 'a resumed child that is cancelled again gets the full time to stop'],
  [5_005_556, 'a late answer to the creation of a child does not cancel it for a later attempt'],
  [5_004_440, 'a late read of a child does not end its operator early'],
  [5_008_514, 'a child whose row arrives after its timeout does not start for that attempt'],
  [8_000_834, 'a resumed child keeps the items that succeeded in a rerun by hand'],
  [5_004_656, 'a timeout holds when a scheduler whose clock is behind sees the child end'],
  [22_013_520, 'a child that ends an earlier cancel as its parent is rerun is not cancelled again'],
  [41_017_049, 'a backlog is not resent after a takeover from a scheduler whose clock was ahead'],
  [52_012_420, 'a scheduler that stops during a slow batch hands its results to the next owner'],
  [301_524_446, 'results arrive in order after a freeze that outlasts the faults'],
  [301_524_922, 'a scheduler that thaws listens for sound workers before it places a waiting retry'],
  [600_005_770, 'a new owner learns the host of a failure before it places the retry'],
])('seed %i: %s', async (seed) => {
  expect((await simulateSeed(seed)).violation).toBeNull()
})

test('the same seed gives the same steps, told or not, and another one others', async () => {
  const first = await simulateSeed(11)
  const told: string[] = []
  const second = await simulateSeed(11, { story: (_, what) => told.push(what) })
  expect(second).toEqual(first)
  expect(told.length).toBeGreaterThan(10)
  expect((await simulateSeed(12)).digest).not.toBe(first.digest)
})

test('what the simulation diverts is as before once it is over', async () => {
  const { setImmediate: immediate } = globalThis
  const { random } = Math
  await simulateSeed(3)
  expect(globalThis.setImmediate).toBe(immediate)
  expect(Math.random).toBe(random)
})
