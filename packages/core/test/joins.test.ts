import { expect, test } from 'vitest'
import { advance, triggerRules } from '../src/index.ts'
import { RunHarness } from './builders.ts'

const withRules = (): RunHarness =>
  new RunHarness([
    { id: 'a' },
    { id: 'b' },
    { id: 'alarm', after: ['a', 'b'], rule: 'one_failed' },
    { id: 'note', after: ['a', 'b'], rule: 'always' },
  ]).start()

test('always starts with the run, and one_failed with the first failure, which still fails the run', () => {
  const harness = withRules()
  expect(harness.states()).toMatchObject({ alarm: 'pending', note: 'ready' })
  harness.fail('a')
  expect(harness.states()).toMatchObject({ b: 'ready', alarm: 'ready' })
  for (const id of ['b', 'alarm', 'note']) harness.succeed(id)
  expect(harness.run.head.state).toBe('failed')
})

test('one_failed is skipped when nothing has failed', () => {
  const harness = withRules()
  for (const id of ['a', 'b', 'note']) harness.succeed(id)
  expect([harness.task('alarm').state, harness.run.head.state]).toEqual(['skipped', 'succeeded'])
})

test.each(triggerRules)(
  'a failure before a join with %s reads none of its other upstream operators',
  (rule) => {
    const after = Array.from({ length: 50 }, (_, at) => `o${at}`)
    const { run, ctx } = new RunHarness([...after.map((id) => ({ id })), { id: 'join', after, rule }]).start()
    const read = new Set<PropertyKey>()
    const tasks = new Proxy(run.tasks, {
      get(target, key): unknown {
        read.add(key)
        return Reflect.get(target, key)
      },
    })
    advance({ ...run, tasks }, { type: 'revoked', ordinal: 0, attempt: 1, reason: 'no' }, ctx)
    expect([...read]).toEqual(['0', '50'])
  },
)
