import type { JsonObject } from '@celeriac/core'
import {
  builtinAlgorithmsDir,
  createMetrics,
  processTree,
  silentLogger,
  treeMemoryBytes,
} from '@celeriac/runtime'
import { fileUrlOf } from '@celeriac/artifacts'
import { FakeClock } from '@celeriac/testkit'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { lodgerDir, signalAll } from '../../../../test/support/lodger.ts'
import { until } from '../../../../test/support/until.ts'
import { createLocalExecutor } from '../../src/index.ts'
import { aListener, anAttempt } from './setup.ts'

const mib = 1_048_576
const directory = mkdtempSync(path.join(tmpdir(), 'celeriac-supervision-'))
const never = path.join(directory, 'never')
const metrics = createMetrics({ processMetrics: false })
/** No grace ends by itself, so an attempt that a cancel ends has obeyed the signal. */
const clock = new FakeClock()
const executor = createLocalExecutor({
  python: {
    command: process.env['CELERIAC_PYTHON'] ?? 'python3',
    env: {
      PATH: process.env['PATH'] ?? '',
      PYTHONPATH: path.resolve(builtinAlgorithmsDir(), '../..'),
      CELERIAC_ALGORITHMS_DIR: lodgerDir,
    },
  },
  poolSize: 1,
  logger: silentLogger(),
  clock,
  metrics,
  limits: { memoryBound: { of: 'held', bytes: 400 * mib }, stopNoticeMs: 500 },
})

function lodge(params: JsonObject, algoName = 'algo_local_lodger') {
  const artifactRoot = fileUrlOf(directory)
  const attempt = anAttempt(params, { algoName, artifactRoot })
  const { attemptId } = attempt
  const listener = aListener()
  const { outcome } = executor.run({ ...attempt, outputPrefix: `${artifactRoot}/${attemptId}/1` }, listener)
  return { attemptId, outcome, untilWaiting: () => until(() => expect(listener.progress).not.toEqual([])) }
}

const processes = (): Promise<readonly number[]> => processTree(executor.parentPid!)
const untilIdle = (): Promise<void> =>
  until(async () => {
    expect(executor.counts()).toMatchObject({ starting: 0, idle: 1, busy: 0 })
    expect(await processes()).toHaveLength(3)
  })

/** The pool looks idle while a retired process is still exiting, so this first waits for one of them to go. */
async function untilReplaced(pids: readonly number[]): Promise<void> {
  await until(async () => expect(await processes()).not.toEqual(expect.arrayContaining([...pids])))
  await untilIdle()
}

beforeAll(async () => {
  await executor.start()
  const { outcome, untilWaiting } = lodge({ until: path.join(directory, 'first') })
  await untilWaiting()
  const before = await processes()
  writeFileSync(path.join(directory, 'first'), '')
  await outcome
  // From here on, the pool keeps a successor beside its one process.
  await untilReplaced(before)
})
beforeEach(untilIdle)
afterAll(async () => {
  await executor.stop()
  rmSync(directory, { recursive: true, force: true })
})

test.each(['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const)(
  'Python processes sit out a %s from outside, idle or busy',
  async (signal) => {
    const before = await processes()
    signalAll(before, signal)
    const file = path.join(directory, signal)
    const { outcome, untilWaiting } = lodge({ until: file })
    await untilWaiting()
    signalAll(before.toReversed(), signal)
    writeFileSync(file, '')
    expect(await outcome).toMatchObject({ status: 'succeeded' })
    await untilReplaced(before)
    // Only the process that ran the algorithm is gone.
    expect((await processes()).filter((pid) => before.includes(pid))).toHaveLength(2)
    expect(await metrics.expose()).toContain('restarts_total{executor="local",reason="died"} 0')
  },
)

test.each(['while it runs', 'before it has begun'])('the worker cancels an operator %s', async (when) => {
  const { attemptId, outcome, untilWaiting } = lodge({ until: never })
  if (when === 'while it runs') await untilWaiting()
  executor.cancel(attemptId, 'asked')
  expect(await outcome).toEqual({ status: 'revoked', reason: 'asked' })
})

test('an operator can terminate its own forks', async () => {
  expect(await lodge({ until: never, by: 'fork' }).outcome).toMatchObject({ status: 'succeeded' })
})

test.each([
  ['SIGTERM', 'program', 'TASK_FAILED'],
  ['SIGKILL', 'itself', 'TASK_PROCESS_DIED'],
] as const)('a failure by %s waits for the signal to reach the worker too', async (signal, by, code) => {
  const { attemptId, outcome, untilWaiting } = lodge({ until: never, by })
  await untilWaiting()
  signalAll((await processes()).slice(1).toReversed(), signal)
  await untilIdle()
  expect(executor.status(attemptId)).toBe('running')
  await until(() => {
    clock.advance(500)
    expect(executor.status(attemptId)).toBe('finished')
  })
  expect(await outcome).toMatchObject({ failure: { code } })
})

test('a leaking algorithm is named, and its process is replaced past the bound', async () => {
  const keep = async (keptMib: number): Promise<void> => {
    expect(await lodge({ seconds: 0, keep_mib: keptMib }, 'algo_local_test_sleep').outcome).toMatchObject({
      status: 'succeeded',
    })
    await untilIdle()
  }
  const labels = '{executor="local",algorithm="algo_local_test_sleep"}'
  await keep(80)
  await keep(80)
  const [, leaked = ''] = (await metrics.expose()).split(`celeriac_executor_leaked_bytes${labels} `)
  expect(Number.parseInt(leaked) / (80 * mib)).toBeCloseTo(1, 0)
  const children = (await processes()).slice(1)
  const sizes = await Promise.all(children.map((pid) => treeMemoryBytes(pid)))
  const childBytes = Math.max(...sizes)
  expect(await treeMemoryBytes(executor.parentPid!)).toBeGreaterThan(childBytes)
  expect(childBytes).toBeGreaterThan(160 * mib)
  await keep(240)
  await untilReplaced([children[sizes.indexOf(childBytes)]!])
  expect(await metrics.expose()).toContain(`celeriac_executor_memory_renewals_total${labels} 1`)
})
