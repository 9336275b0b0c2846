import { expect, test } from 'vitest'
import {
  assembleRun,
  chooseOperators,
  defaultRetryPolicy,
  settleTasks,
  type PlanOperator,
} from '../src/index.ts'
import { aHead, aPlan, aResult, RunHarness, type OperatorSpec } from './builders.ts'

const calls = { wait: { kind: 'run', dag: 'child' }, executor: 'engine', inputs: [] } as const
const retry = { ...defaultRetryPolicy, max: 1, jitter: false }
const failure = { failure: { code: 'TASK_CHILD_FAILED', message: 'no' }, retryable: true }
const ended = (version: number, outcome: object = failure) =>
  ({ type: 'child_ended', version, outcome }) as const

const aCall = (change: Partial<PlanOperator> = {}): RunHarness =>
  new RunHarness([
    { id: 'call', with: { ...calls, ...change } },
    { id: 'next', after: ['call'] },
    { id: 'tidy', after: ['next'], rule: 'finally' },
  ]).start()

test('a retry after a timeout waits for the end of the child, and then resumes it', () => {
  const harness = aCall({ timeoutMs: 50, retry })
  const childId = harness.task('call').attemptId
  expect(harness.wake('call')).toMatchObject({ effects: [{ type: 'cancel_child', childId }] })
  expect(harness.task('call').state).toBe('waiting')
  harness.tell('call', ended(4))
  expect(harness.task('call')).toMatchObject({ state: 'retry_wait', error: { code: 'TASK_TIMED_OUT' } })
  harness.wake('call')
  expect(harness.tell('call', ended(4))).toMatchObject({
    effects: [{ type: 'resume_child', childId, version: 4 }],
  })
  expect(harness.tell('call', ended(4))).toMatchObject({ kind: 'ignored' })
  harness.tell('call', ended(7, { result: aResult() }))
  expect(harness.task('call')).toMatchObject({ state: 'succeeded', attempt: 2, attemptId: childId })
})

test('a stopped run waits for its child beyond the grace period, and cleans up afterwards', () => {
  const harness = aCall()
  harness.send({ type: 'cancel_requested' })
  expect(harness.wake()).toMatchObject({ kind: 'ignored' })
  expect(harness.states()).toEqual({ call: 'waiting', next: 'cancelled', tidy: 'pending' })
  harness.tell('call', ended(4))
  expect(harness.states()).toEqual({ call: 'cancelled', next: 'cancelled', tidy: 'ready' })
  expect(harness.wake()).toMatchObject({ head: { stop: { isFinishing: true } } })
})

test('a forced cancel ends the cleanup of the child too', () => {
  const harness = aCall()
  harness.send({ type: 'cancel_requested' })
  expect(harness.send({ type: 'cancel_requested', isForced: true })).toMatchObject({
    head: { state: 'cancelled' },
    effects: [{ type: 'cancel_child', isForced: true }],
  })
})

test.each([
  ['what failed', ['failed'], true],
  ['the operator by name', ['call'], false],
  ['an operator upstream', ['first'], false],
  ['what failed, after one upstream has run again', ['first', 'failed'], false],
])('a rerun of %s', (_what, reruns, isResumed) => {
  const harness = new RunHarness([{ id: 'first' }, { id: 'call', after: ['first'], with: calls }]).start()
  harness.succeed('first')
  harness.tell('call', ended(3))
  const childId = harness.task('call').attemptId
  for (const from of reruns) {
    harness.now += 1
    harness.rerun(from, from === 'first' && reruns.length > 1)
    if (from === 'first') harness.succeed('first')
  }
  expect([harness.task('call').state, harness.task('call').attemptId === childId]).toEqual([
    'waiting',
    isResumed,
  ])
})

const follows = (id: string, ...after: string[]): OperatorSpec => ({ id, after, with: { inputs: [] } })

test.each([
  ['a rerun repeats the setup that the cleanup names', [0], false, ['start', 'copy', 'train', 'stop']],
  ['a rerun repeats no other setup', undefined, false, ['train', 'stop']],
  ['a resumed child repeats what may be a setup', undefined, true, ['start', 'copy', 'train', 'stop']],
  ['a resumed child repeats nothing if the cleanup names nothing', [], true, ['train', 'stop']],
])('%s', (_what, cleansUp, isResume, repeated) => {
  const harness = new RunHarness([
    follows('start'),
    follows('copy', 'start'),
    follows('report', 'start'),
    follows('read'),
    { id: 'write', after: ['read'] },
    follows('train', 'copy', 'write'),
    { id: 'stop', after: ['train'], rule: 'finally', with: { inputs: [], ...(cleansUp && { cleansUp }) } },
  ]).start()
  for (const id of ['start', 'copy', 'report', 'read', 'write']) harness.succeed(id)
  harness.fail('train')
  harness.succeed('stop')
  harness.send({ type: 'rerun_requested', from: 'failed', only: false, isResume })
  const open = Object.entries(harness.states()).filter(([, state]) => state !== 'succeeded')
  expect(open.map(([id]) => id)).toEqual(repeated)
})

test('a run that ends at an early operator cleans up after it', () => {
  const plan = aPlan([
    follows('start'),
    follows('train', 'start'),
    { ...follows('stop', 'train'), rule: 'finally' },
  ])
  const selection = { to: ['start'] }
  const harness = new RunHarness(plan)
  const tasks = harness.run.tasks
  for (const task of settleTasks(plan, chooseOperators(plan, selection), () => null))
    tasks[task.ordinal] = { ...tasks[task.ordinal]!, ...task }
  Object.assign(harness.run, assembleRun(aHead({ selection }), plan, tasks))
  expect(harness.start().states()).toEqual({ start: 'ready', train: 'skipped', stop: 'pending' })
  harness.succeed('start')
  expect(harness.task('stop').state).toBe('ready')
})
