import { expect, test } from 'vitest'
import {
  decideTrigger,
  listItems,
  resolvedOperator,
  type PlanForEach,
  type PlanOperator,
  type TriggerRule,
} from '../src/index.ts'
import { aResult, aValueOf, RunHarness } from './builders.ts'

const overList = (from: number, key: string, change: Partial<PlanForEach> = {}): Partial<PlanOperator> => ({
  forEach: {
    list: '',
    templates: [{ path: ['list'], parts: [aValueOf(from, key)] }],
    maxActive: null,
    tablePorts: [],
    ...change,
  },
  templates: [{ path: ['params', 'shop'], parts: [{ scope: 'item', name: '', place: 'whole' }] }],
})
const wholeList = { templates: [{ path: ['params', 'shops'], parts: [aValueOf(1, 'shop')] }] }

/** list → export for each of three shops → next */
function aChain(
  next: Partial<PlanOperator>,
  change: Partial<PlanForEach> = {},
  rule?: TriggerRule,
): RunHarness {
  const harness = new RunHarness([
    { id: 'list' },
    { id: 'export', after: ['list'], with: overList(0, 'shops', change) },
    { id: 'next', after: ['export'], ...(rule && { rule }), with: { inputs: [], ...next } },
  ]).start()
  harness.succeed('list', aResult({ values: { shops: ['a', 'b', 'c'] } }))
  return harness
}

const paramsOf = (harness: RunHarness, id: string) =>
  resolvedOperator(harness.run, harness.task(id).ordinal).params
const exportShop = (harness: RunHarness, index: number) =>
  harness.succeed(`export.${index}`, aResult({ values: paramsOf(harness, `export.${index}`) }))
const itemsOf = ({ run }: RunHarness, ordinal: number) =>
  listItems(run.tasks, ordinal).map(({ item, state }) => [item?.value, state])

function endSecond(harness: RunHarness, end: (harness: RunHarness) => unknown): RunHarness {
  exportShop(harness, 0)
  exportShop(harness, 2)
  end(harness)
  return harness
}
const skip = (harness: RunHarness) => harness.succeed('export.1', aResult({ skipped: 'closed' }))
const fail = (harness: RunHarness) => harness.fail('export.1', false)
const withGap = [
  ['a', 'ready'],
  [null, 'skipped'],
  ['c', 'ready'],
]

test.each([
  ['skipped itself', skip],
  [
    'was skipped by hand',
    (harness: RunHarness) => [
      fail(harness),
      harness.tell('export.1', { type: 'skip_requested', by: 'admin' }),
    ],
  ],
  ['gave no value', (harness: RunHarness) => harness.succeed('export.1')],
])('an item is skipped if the item that it stands for %s', (_, end) => {
  expect(itemsOf(endSecond(aChain(overList(1, 'shop')), end), 2)).toEqual(withGap)
})

test('an item runs for a null that the item before it gave on purpose', () => {
  const harness = endSecond(aChain(overList(1, 'shop')), (run) =>
    run.succeed('export.1', aResult({ values: { shop: null } })),
  )
  expect(harness.task('next.1').state).toBe('ready')
})

test('a list that goes to another system leaves a skipped item out, and code that gets null is warned of', () => {
  const command = endSecond(aChain({ ...wholeList, connectionParams: ['connection'] }), skip)
  expect([paramsOf(command, 'next'), command.task('export').result?.warnings]).toEqual([
    { shops: ['a', 'c'] },
    undefined,
  ])
  const code = endSecond(aChain({ ...wholeList, algoName: 'algo_local_python' }), skip)
  expect(paramsOf(code, 'next')).toEqual({ shops: ['a', null, 'c'] })
  expect(code.task('export').result?.warnings?.[0]?.message).toContain(
    'export.1 gave no shop, so next gets null',
  )
})

test('if items may fail, what follows gets the good ones and the run succeeds', () => {
  const harness = endSecond(
    aChain({ ...wholeList, algoName: 'algo_local_python' }, { allowsItemFailure: true }),
    fail,
  )
  expect(paramsOf(harness, 'next')).toEqual({ shops: ['a', 'c'] })
  expect(harness.task('export').result).toMatchObject({
    metrics: { items: 3, failed_items: 1 },
    warnings: [{ code: 'items_failed' }],
  })
  harness.succeed('next')
  expect(harness.run.head.state).toBe('succeeded')
})

test('a run fails if no item succeeds, although items may fail', () => {
  const harness = aChain(wholeList, { allowsItemFailure: true })
  for (const index of [0, 1, 2]) harness.fail(`export.${index}`, false)
  expect(harness.run.head.state).toBe('failed')
})

test.each([
  ['a failure', fail],
  ['a cancel', (harness: RunHarness) => harness.send({ type: 'cancel_requested' })],
])('a cleanup undoes the good items after %s', (_, end) => {
  expect(itemsOf(endSecond(aChain(overList(1, 'shop'), {}, 'finally'), end), 2)).toEqual(withGap)
})

test('a cleanup is skipped if no item was good', () => {
  const harness = aChain(overList(1, 'shop'), {}, 'finally')
  for (const index of [0, 1, 2]) harness.fail(`export.${index}`, false)
  expect(harness.task('next').state).toBe('skipped')
})

test.each([
  [
    ['x', 'a', 'b', 'c'],
    ['x', 'b'],
  ],
  [['c', 'b'], ['b']],
  [
    ['b', 'a', 'a', 'c'],
    ['b', 'a'],
  ],
])('after the list has become %j, a rerun of the item b runs only %j', (shops, repeated) => {
  const harness = endSecond(aChain(wholeList), fail)
  harness.rerun('list', true)
  harness.succeed('list', aResult({ values: { shops } }))
  harness.rerun('export.1')
  const open = listItems(harness.run.tasks, 1).flatMap(({ state, item }) => (state === 'ready' && item) || [])
  expect(open.map(({ value }) => value)).toEqual(repeated)
  for (const { index } of open) exportShop(harness, index)
  expect(paramsOf(harness, 'next')).toEqual({ shops })
})

test('unless_failed runs after skips alone, where none_failed is skipped', () => {
  expect(decideTrigger('none_failed', ['skipped'])).toBe('skip')
  expect(decideTrigger('unless_failed', ['skipped'])).toBe('run')
  expect(decideTrigger('unless_failed', ['skipped', 'running'])).toBe('wait')
  expect(decideTrigger('unless_failed', ['failed', 'running'])).toBe('upstream_failed')
})

const chained = overList(1, 'shop')

test.for([
  ['follows it by index', chained, ['succeeded', 'ready', 'succeeded']],
  ['also reads the whole list', { ...chained, ...wholeList }, ['ready', 'ready', 'ready']],
  [
    'also reads the whole table',
    { ...chained, inputs: [{ port: 0, from: 1, fromPort: 0 }] },
    ['ready', 'ready', 'ready'],
  ],
] as const)('the rerun of an item repeats what it affects in a for_each that %s', ([, next, states]) => {
  const harness = endSecond(aChain(next), (each) => exportShop(each, 1))
  for (const index of [0, 1, 2]) harness.succeed(`next.${index}`)
  harness.rerun('export.1')
  exportShop(harness, 1)
  expect(itemsOf(harness, 2).map(([, state]) => state)).toEqual(states)
})

test('the rerun of an item that was allowed to fail fills only its gap downstream', () => {
  const harness = endSecond(aChain(chained, { allowsItemFailure: true }), fail)
  for (const index of [0, 2]) harness.succeed(`next.${index}`)
  harness.rerun('export.1')
  exportShop(harness, 1)
  expect(itemsOf(harness, 2).map(String)).toEqual(['a,succeeded', 'b,ready', 'c,succeeded'])
})
