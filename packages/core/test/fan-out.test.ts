import { expect, test } from 'vitest'
import {
  assembleRun,
  listItems,
  maxItems,
  resolvedOperator,
  withoutItems,
  type JsonValue,
  type PlanForEach,
} from '../src/index.ts'
import { aResult, aValueOf, RunHarness } from './builders.ts'

/** up → each → sum, where `each` repeats for the list that `up` gives. */
function aFanOut(list: JsonValue, change: Partial<PlanForEach> = {}): RunHarness {
  const forEach = {
    list: '',
    templates: [{ path: ['list'], parts: [aValueOf(0, 'shops')] }],
    maxActive: null,
    tablePorts: [],
    ...change,
  }
  const templates = [
    { path: ['params', 'shop'], parts: [{ scope: 'item', name: '', place: 'whole' } as const] },
  ]
  const harness = new RunHarness([
    { id: 'up' },
    { id: 'each', after: ['up'], with: { forEach, templates } },
    {
      id: 'sum',
      after: ['each'],
      with: { templates: [{ path: ['params', 'aucs'], parts: [aValueOf(1, 'auc')] }] },
    },
  ]).start()
  giveList(harness, list)
  return harness
}

const giveList = (harness: RunHarness, shops: JsonValue) =>
  harness.succeed('up', aResult({ values: { shops } }))
const score = (harness: RunHarness, index: number, auc = index) =>
  harness.succeed(`each.${index}`, aResult({ metrics: { auc } }))
const paramsOf = (harness: RunHarness, id: string) =>
  resolvedOperator(harness.run, harness.task(id).ordinal).params
const itemStates = ({ run }: RunHarness) => listItems(run.tasks, 1).map(({ state }) => state)

test('each item runs with its value, and the results are collected in the order of the list', () => {
  const harness = aFanOut(['a', 'b', 'c'])
  expect(paramsOf(harness, 'each.1')).toEqual({ shop: 'b' })
  score(harness, 2)
  harness.succeed('each.1', aResult({ skipped: 'closed' }))
  expect(harness.task('each').state).toBe('waiting')
  score(harness, 0)
  expect(paramsOf(harness, 'sum')).toEqual({ aucs: [0, null, 2] })
})

test('no more than max_active items are under way, also after the run is loaded again', () => {
  const harness = aFanOut([1, 2, 3, 4], { maxActive: 2 })
  expect(itemStates(harness)).toEqual(['ready', 'ready', 'pending', 'pending'])
  const { head, plan, tasks } = harness.run
  Object.assign(harness.run, assembleRun(head, withoutItems(plan), tasks))
  score(harness, 1)
  expect(itemStates(harness)).toEqual(['ready', 'succeeded', 'ready', 'pending'])
})

test('an empty list skips the operator', () => {
  expect(aFanOut([]).states()).toEqual({ up: 'succeeded', each: 'skipped', sum: 'skipped' })
})

test.each([
  ['a,b', 'for_each needs a list; got "a,b"'],
  [Array.from({ length: maxItems + 1 }, () => 0), `at most ${maxItems} items`],
])('a list that cannot be used fails the operator (%#)', (list, message) => {
  const harness = aFanOut(list)
  expect(harness.task('each').error?.message).toContain(message)
  expect([harness.run.tasks.length, harness.run.head.state]).toEqual([3, 'failed'])
})

test('tables are appended by an attempt of the operator itself', () => {
  const harness = aFanOut(['a'], { tablePorts: [0] })
  score(harness, 0, 0.5)
  expect(harness.task('each').state).toBe('ready')
  expect(resolvedOperator(harness.run, 1)).toMatchObject({ algoName: 'algo_local_collect', params: {} })
  const outputs = { 0: { type: 'Table', uri: 'all' } } as const
  harness.succeed('each', aResult({ outputs }))
  expect(harness.task('each').result).toMatchObject({ outputs, values: { auc: [0.5] } })
})

test('a failed item lets the others finish, and a rerun repeats only that item', () => {
  const harness = aFanOut(['a', 'b', 'c'], { maxActive: 1 })
  score(harness, 0)
  harness.fail('each.1')
  score(harness, 2)
  expect(harness.task('each').error?.message).toBe('1 of 3 items failed, first each.1 ("b"): no')
  harness.rerun()
  expect(itemStates(harness)).toEqual(['succeeded', 'ready', 'succeeded'])
  score(harness, 1)
  expect(paramsOf(harness, 'sum')).toEqual({ aucs: [0, 1, 2] })
})

test('a rerun from upstream repeats all items of the new list, be it shorter or longer', () => {
  const harness = aFanOut(['a', 'b'])
  const finish = (count: number): void => {
    for (let index = 0; index < count; index++) score(harness, index)
    harness.succeed('sum')
    expect(harness.run.head.state).toBe('succeeded')
  }
  finish(2)
  for (const list of [['b'], ['b', 'x', 'y']]) {
    harness.rerun('up')
    giveList(harness, list)
    expect(itemStates(harness)).toEqual(list.map(() => 'ready'))
    expect(paramsOf(harness, 'each.0')).toEqual({ shop: 'b' })
    finish(list.length)
  }
  expect(harness.task('each.1').attempt).toBe(2)
})

test('an item that was kept runs again if the list has changed under it', () => {
  const harness = aFanOut(['a', 'b', 'c'])
  score(harness, 0)
  score(harness, 1)
  harness.fail('each.2')
  harness.rerun('up', true)
  giveList(harness, ['a', 'x', 'c'])
  harness.rerun()
  expect(itemStates(harness)).toEqual(['succeeded', 'ready', 'ready'])
})

test('a rerun ends even if the list is not read again', () => {
  const harness = aFanOut(['a'])
  harness.fail('each.0')
  harness.rerun('up')
  harness.fail('up')
  expect(harness.run.head.state).toBe('failed')
})

test('a rerun from one item repeats it and what follows its operator', () => {
  const harness = aFanOut(['a', 'b'])
  score(harness, 0)
  score(harness, 1)
  harness.succeed('sum')
  harness.rerun('each.1')
  expect(harness.states()).toMatchObject({
    each: 'waiting',
    'each.0': 'succeeded',
    'each.1': 'ready',
    sum: 'pending',
  })
})

test('skipping the failed item lets the operator succeed with the others', () => {
  const harness = aFanOut(['a', 'b'])
  harness.fail('each.0')
  score(harness, 1)
  harness.tell('each.0', { type: 'skip_requested', by: 'ops' })
  expect(harness.run.head.state).toBe('running')
  expect(paramsOf(harness, 'sum')).toEqual({ aucs: [null, 1] })
})

test('a cancel ends the items that have not begun', () => {
  const harness = aFanOut([1, 2], { maxActive: 1 })
  harness.begin('each.0')
  harness.send({ type: 'cancel_requested' })
  score(harness, 0)
  expect(itemStates(harness)).toEqual(['succeeded', 'cancelled'])
  expect(harness.run.head.state).toBe('cancelled')
})

test('a list that a condition reads is not crowded out by one that nothing reads', () => {
  const condition = { references: [], sources: [0], words: [] }
  const harness = new RunHarness([
    { id: 'each', with: { forEach: { list: ['a'], maxActive: null, tablePorts: [] } } },
    { id: 'when', after: ['each'], with: { condition, params: { expression: 'len("each.kept") > 0' } } },
  ]).start()
  const values = { note: 'x'.repeat(150_000), kept: 'y'.repeat(60_000) }
  harness.succeed('each.0', aResult({ values }))
  expect(Object.keys(harness.task('each').result?.values ?? {})).toEqual(['kept'])
})
