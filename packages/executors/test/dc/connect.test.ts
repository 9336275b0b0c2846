import { JobFolder } from '@celeriac/artifacts'
import { AppError, type AttemptOutcome, type ErrorCode, type OperatorAttempt } from '@celeriac/core'
import { createMetrics, silentLogger, systemClock } from '@celeriac/runtime'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { connectBehaviour, type ConnectPlatform } from '../../src/dc/connect/connect-behaviour.ts'
import { connectServer } from '../../src/dc/connect/connect-server.ts'
import { recordedSessions, recordSession } from '../../src/dc/connect/session-record.ts'
import { platformMeter } from '../../src/dc/metrics.ts'
import { defaultJobTiming } from '../../src/dc/waiting.ts'
import { BaseExecutor } from '../../src/own/base-executor.ts'

const success: AttemptOutcome = { status: 'succeeded', result: { outputs: {}, metrics: {}, compat: [] } }
const failure = (code: ErrorCode): AttemptOutcome => ({
  status: 'failed',
  failure: { code, message: 'why' },
  retryable: true,
})

/** `play` gives the outcome of each session in turn. */
async function setup(
  play: (count: number, attempt: OperatorAttempt) => AttemptOutcome | Promise<AttemptOutcome>,
) {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-connect-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const root = pathToFileURL(directory).href
  const attemptOf = (attempt: number): OperatorAttempt => ({
    attemptId: `a${attempt}`,
    runId: 'r',
    operatorId: 'op',
    attempt,
    algoName: 'algo_dc_sql',
    params: {},
    inputs: {},
    outputPrefix: `${root}/${attempt}`,
    artifactRoot: root,
    datasets: {},
    softTimeLimitS: null,
    timeLimitS: null,
  })
  const seen = { isAway: false, opened: [] as unknown[], interrupted: [] as string[], log: [] as string[] }
  let cancel: (outcome: AttemptOutcome) => void
  const cancelled = new Promise<AttemptOutcome>((resolve) => (cancel = resolve))
  const platform: ConnectPlatform = {
    name: 'warm',
    meter: platformMeter(createMetrics({ processMetrics: false }), 'warm'),
    clock: systemClock,
    timing: defaultJobTiming,
    server: {
      remote: 'sc://127.0.0.1/',
      reach: async () =>
        seen.isAway ? Promise.reject(new AppError('EXECUTOR_UNAVAILABLE', 'away')) : 'there',
      interrupt: async ({ session_id: id }) => String(seen.interrupted.push(id)),
    },
    pool: {
      run: (attempt) => ({
        attemptId: attempt.attemptId,
        outcome: Promise.race([
          Promise.resolve(play(seen.opened.push(attempt.spark?.['session_id']), attempt)),
          cancelled,
        ]),
      }),
      cancel: (_, reason) => cancel({ status: 'revoked', reason }),
    },
  }
  const logger = silentLogger()
  const executor = new BaseExecutor({ name: 'dc', behaviour: connectBehaviour(platform, logger), logger })
  const run = (attempt = 1) =>
    executor.run(attemptOf(attempt), {
      onStarted: () => {},
      onProgress: () => {},
      onLog: (lines) => seen.log.push(...lines.map(({ text }) => text)),
    }).outcome
  return { seen, run, executor, attemptOf }
}

test('a session is on record before it is used', async () => {
  const { run, seen } = await setup(async (_, attempt) => {
    expect(await recordedSessions(new JobFolder(attempt))).toEqual([
      { session_id: attempt.spark?.['session_id'], tag: 'a1' },
    ])
    return success
  })
  expect(await run()).toMatchObject(success)
  expect(seen.interrupted).toEqual([])
})

test.each([1, 2])('attempt %i interrupts what a dead worker left of attempt 1', async (attempt) => {
  const { run, seen, attemptOf } = await setup(() => success)
  const left = await recordSession(new JobFolder(attemptOf(1)), attemptOf(1).attemptId)
  await run(attempt)
  expect(seen.interrupted).toEqual([left.session_id])
})

test.each([
  ['EXECUTOR_UNAVAILABLE', 3, 2],
  ['TASK_FAILED', 1, 0],
  ['TASK_PROCESS_DIED', 1, 1],
] as const)(
  '%s is the outcome after %i sessions, of which %i are interrupted',
  async (code, sessions, interrupted) => {
    const { run, seen } = await setup(() => failure(code))
    expect(await run()).toEqual(failure(code))
    expect(new Set(seen.opened).size).toBe(sessions)
    expect(seen.interrupted).toEqual(seen.opened.slice(0, interrupted))
  },
)

test('an execution that a second delivery interrupts neither fails nor interrupts that one', async () => {
  const { run, seen } = await setup(async (count, attempt) => {
    if (count > 1) return success
    await recordSession(new JobFolder(attempt), attempt.attemptId)
    return failure('TASK_FAILED')
  })
  expect(await run()).toMatchObject(success)
  expect(seen.interrupted).toEqual([seen.opened[0]])
})

test('a cancel ends the client and interrupts its session', async () => {
  const { run, seen, executor } = await setup(() => new Promise(() => {}))
  const outcome = run()
  await expect.poll(() => seen.opened).toHaveLength(1)
  executor.cancel('a1', 'not needed')
  expect(await outcome).toEqual({ status: 'revoked', reason: 'not needed' })
  expect(seen.interrupted).toEqual(seen.opened)
})

test('while the server is away an operator says so, and can be cancelled', async () => {
  const { run, seen, executor } = await setup(() => success)
  seen.isAway = true
  const outcome = run()
  await expect.poll(() => seen.log).toEqual(['waiting for the platform warm: away'])
  executor.cancel('a1', 'not needed')
  expect((await outcome).status).toBe('revoked')
  expect(seen.opened).toEqual([])
})

test.each([
  ['sc://spark', 'sc://spark/;token=a%3Bb%3D'],
  ['sc://spark:443/;use_ssl=true;', 'sc://spark:443/;use_ssl=true;token=a%3Bb%3D'],
  ['sc://spark:443;user_id=etl', 'sc://spark:443/;user_id=etl;token=a%3Bb%3D'],
])('the token is a parameter of %s', (url, remote) => {
  expect(connectServer({ url, token: 'a;b=' }, { command: 'python', env: {} }).remote).toBe(remote)
})
