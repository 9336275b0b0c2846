import { operatorTaskName } from '@celeriac/contracts'
import { defaultRetryPolicy, type AttemptOutcome, type Broker, type OperatorAttempt } from '@celeriac/core'
import { systemClock } from '@celeriac/runtime'
import { failed, succeeded } from '@celeriac/testkit'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { EngineHarness, planOf } from '../engine-harness.ts'

let harness: EngineHarness
/** The executions that are under way, and every pair that met. */
let holders: Set<OperatorAttempt>
let overlaps: string[]

beforeEach(async () => {
  harness = await EngineHarness.create()
  holders = new Set()
  overlaps = []
})
afterEach(() => harness.close())

const pause = (ms: number) => new Promise<void>((resolve) => systemClock.after(ms, resolve))
const retry = { ...defaultRetryPolicy, max: 5, backoffMs: 1, jitter: false }
const locked = (change = {}) => planOf({ a: [] }, () => ({ lock: 'dbt', retry, ...change }))
const taskOf = async (runId: string) => (await harness.store.findRun(runId))!.tasks[0]!

/** Its executions note their start and end, and take a moment to stop, as a program does. */
async function startWorker(work: (attempt: OperatorAttempt) => Promise<AttemptOutcome>, concurrency = 2) {
  const started = await harness.startWorker(work, concurrency)
  const run = started.executor.run.bind(started.executor)
  started.executor.run = (attempt, listener) => {
    for (const other of holders) overlaps.push(`${other.attemptId} and ${attempt.attemptId}`)
    holders.add(attempt)
    const handle = run(attempt, listener)
    const outcome = handle.outcome.then(async (ended) => {
      if (ended.status === 'revoked') await pause(50)
      holders.delete(attempt)
      return ended
    })
    return { ...handle, outcome }
  }
  return started
}

/** A scheduler sends an attempt twice if it cannot know that the broker has it. */
function sendTwice(broker: Broker): void {
  const publish = broker.publish.bind(broker)
  broker.publish = async (messages) => {
    const attempts = messages.filter(({ headers }) => headers?.['task'] === operatorTaskName)
    if (attempts.length > 0) await publish(attempts)
    return publish(messages)
  }
}

const seeds = Array.from({ length: Number(process.env['LOCK_SEEDS'] ?? 1) }, (_, index) => index + 1)

test.each(seeds)(
  'no two holders of a lock overlap, through retries, cancels, repeated messages and restarts (seed %i)',
  async (seed) => {
    let state = seed * 7_919
    const draw = (below: number): number => (state = (state * 48_271) % 2_147_483_647) % below
    const startEngine = async (name: string) => {
      const started = await harness.startEngine(name, harness.store, { isDurable: true, lockTermMs: 1_000 })
      sendTwice(started.broker)
      return started
    }
    const engines = [await startEngine('first'), await startEngine('second')]
    const work = async ({ runId, attempt }: OperatorAttempt) => {
      const fate = draw(5)
      if (fate === 0) await harness.tell({ event: 'run.cancel', run_id: runId })
      await pause(10 + draw(40))
      return fate === 1 && attempt < 3 ? failed() : succeeded()
    }
    const workers = [await startWorker(work, 16), await startWorker(work, 16), await startWorker(work, 16)]
    const runs: string[] = []
    for (let count = 0; count < 12; count++) runs.push(await harness.submit(locked()))
    const executions = () => workers.flatMap(({ executor }) => executor.attempts).length
    await expect.poll(executions, { timeout: 30_000, interval: 5 }).toBeGreaterThan(draw(6))
    await harness.tell({ event: 'run.cancel', run_id: runs[draw(12)]! })
    await engines[draw(2)]!.stop()
    await startEngine('third')
    for (const runId of runs)
      await expect
        .poll(async () => (await taskOf(runId)).state, { timeout: 45_000 })
        .toMatch(/succeeded|cancelled/)
    // The second copy of an attempt may still wait for a renewal, and a stop would wait with it.
    await Promise.all(workers.map(({ worker }) => worker.abort()))
    expect(overlaps).toEqual([])
  },
)

test('an operator that waits for a lock leaves the slot to others, and the lock is passed on in order', async () => {
  await harness.startEngine('one')
  let finish = (): void => {}
  const gate = new Promise<void>((resolve) => (finish = resolve))
  const { executor } = await harness.startWorker(
    ({ operatorId }) => (operatorId === 'a' ? gate.then(succeeded) : succeeded()),
    2,
  )
  const claims = async () => (await harness.sql('select from lock_claims')).length
  const runs: string[] = []
  await harness.store.createTeam('finance')
  for (const team of ['finance', undefined, 'finance']) {
    runs.push(await harness.submit(locked({ timeoutMs: 60_000 }), { team }))
    await expect.poll(claims).toBe(runs.length)
  }
  await harness.waitFor(await harness.submit(planOf({ other: [] }, () => ({ lock: 'other' }))), 'succeeded')
  expect(await taskOf(runs[1]!)).toMatchObject({ state: 'waiting', startedAt: null })

  const holderFor = async (runId: string) => (await harness.store.findLockHolders(['dbt'], runId)).get('dbt')
  expect(await holderFor(runs[1]!)).toBe(runs[0])
  await harness.store.setTeamPrivate('finance', true)
  expect([await holderFor(runs[1]!), await holderFor(runs[2]!)]).toEqual([undefined, runs[0]])

  finish()
  const { tasks } = await harness.waitFor(runs[2]!, 'succeeded')
  expect(tasks[0]).toMatchObject({ attempt: 1, retries: 0 })
  expect(executor.attempts.filter(({ lock }) => lock === 'dbt').map(({ runId }) => runId)).toEqual(runs)
  await expect.poll(claims).toBe(0)
})

test('a holder whose worker is cut off stops by itself before the lock is passed on, and uses no retry', async () => {
  const { broker } = await harness.startEngine('one', harness.store, { isDurable: true, lockTermMs: 1_000 })
  let isCutOff = false
  const publish = broker.publish.bind(broker)
  // Neither renewals nor the revocation reach the worker.
  broker.publish = (messages) =>
    publish(messages.filter(({ headers }) => !isCutOff || headers?.['clock'] === undefined))
  await startWorker(({ params }) => (params['hangs'] ? new Promise(() => {}) : Promise.resolve(succeeded())))
  const holder = await harness.submit(locked({ params: { hangs: true } }))
  await expect.poll(() => holders.size).toBe(1)
  isCutOff = true
  await expect.poll(() => taskOf(holder), { timeout: 10_000 }).toMatchObject({ attempt: 2, retries: 0 })

  isCutOff = false
  await expect.poll(() => holders.size, { timeout: 10_000 }).toBe(1)
  const next = await harness.submit(locked())
  isCutOff = true
  // The engine gives the attempt up at once, while its worker goes on.
  await harness.tell({ event: 'run.cancel', run_id: holder })
  await harness.tell({ event: 'run.force_cancel', run_id: holder })
  await harness.waitFor(holder, 'cancelled')
  isCutOff = false
  await harness.waitFor(next, 'succeeded')
  expect(overlaps).toEqual([])
})
