import { expect, test } from 'vitest'
import { stageOf, type PlanOperator } from '../src/index.ts'
import { aPlan, RunHarness, type OperatorSpec } from './builders.ts'

const spark = (id: string, after: string[] = [], more: Partial<PlanOperator> = {}): OperatorSpec => ({
  id,
  after,
  with: { executor: 'dc', algoName: 'algo_dc_filter', ...more },
})

function stages(specs: OperatorSpec[]) {
  const plan = aPlan(specs)
  return Object.fromEntries(plan.operators.map((operator) => [operator.id, stageOf(plan, operator)]))
}

test('Spark operators that are connected in any direction form one stage', () => {
  expect(
    stages([spark('a'), spark('b'), spark('join', ['a', 'b']), spark('x', ['join']), spark('y', ['join'])]),
  ).toEqual({
    a: { id: 'a', next: ['join'] },
    b: { id: 'a', next: ['join'] },
    join: { id: 'a', next: ['x', 'y'] },
    x: { id: 'a', next: [] },
    y: { id: 'a', next: [] },
  })
})

test.each<[string, Partial<PlanOperator>]>([
  ['is local', { executor: 'local', algoName: 'algo_local_filter' }],
  ['needs no Spark', { algoName: 'algo_local_filter' }],
  ['names another platform', { platform: 'large' }],
  ['has another size', { resources: { milliCpu: 8_000, memoryMib: 0, gpu: 0, labels: {} } }],
  ['has other properties', { conf: { 'spark.sql.shuffle.partitions': '8' } }],
  ['is an item', { itemOf: 0 }],
])('an operator that %s divides a stage', (_, other) => {
  expect(
    stages([spark('a'), spark('b', ['a']), spark('c', ['b'], other), spark('d', ['c']), spark('e', ['d'])]),
  ).toEqual({
    a: { id: 'a', next: ['b'] },
    b: { id: 'a', next: [] },
    c: undefined,
    d: { id: 'd', next: ['e'] },
    e: { id: 'd', next: [] },
  })
})

test('the order of properties does not matter', () => {
  const found = stages([
    spark('a', [], { conf: { x: '1', y: '2' } }),
    spark('b', ['a'], { conf: { y: '2', x: '1' } }),
  ])
  expect(found['b']).toEqual({ id: 'a', next: [] })
})

test('the duration of a cluster job goes on when another worker adopts it', () => {
  const harness = new RunHarness([{ id: 'job', with: { executor: 'dc' } }, { id: 'local' }]).start()
  for (const [worker, now] of [
    ['w1', 2_000],
    ['w2', 7_000],
  ] as const) {
    harness.now = now
    for (const id of ['job', 'local']) harness.begin(id, worker)
  }
  expect(harness.task('job')).toMatchObject({ worker: 'w2', startedAt: 2_000 })
  expect(harness.task('local')).toMatchObject({ worker: 'w2', startedAt: 7_000 })
})

test('a job whose worker was lost keeps its start, unless its time limit has passed meanwhile', () => {
  const harness = new RunHarness([
    { id: 'job', with: { executor: 'dc', timeoutMs: 60_000 } },
    { id: 'late', with: { executor: 'dc', timeoutMs: 10_000 } },
    { id: 'local' },
  ]).start()
  const ids = ['job', 'late', 'local']
  harness.now = 2_000
  for (const id of ids) harness.begin(id, 'w1')
  for (const id of ids) harness.tell(id, { type: 'lease_expired', worker: 'w1' })
  expect(ids.map((id) => harness.task(id).state)).toEqual(['queued', 'queued', 'queued'])
  harness.now = 50_000
  for (const id of ids) harness.begin(id, 'w2')
  expect(ids.map((id) => harness.task(id).startedAt)).toEqual([2_000, 50_000, 50_000])
})
