import { expect, test } from 'vitest'
import { findLatestRun, listScheduledDags } from '../../src/pages/home/latest-runs.ts'
import { findOutcome, findUpstreamWarning } from '../../src/run/run-changes.ts'
import { putScoresFirst } from '../../src/table/scores-first.ts'
import { anOperator, aRun, at } from './an-operator.ts'

const making = (id: string, type: string, upstream: string[] = [], more = {}) =>
  anOperator({ id, upstream, outputs: { 0: { type, uri: id, rows: 1 } }, ...more })

test('a run that succeeded opens on its last table, or else on its report, but never on a sensitive one', () => {
  const open = (...operators) => findOutcome(aRun(operators, { state: 'succeeded' }))?.id
  const [read, train] = [making('read', 'Table'), making('train', 'Model', ['read'])]
  const report = making('report', 'Report', ['score'])
  expect(open(read, train)).toBe('train')
  expect(open(read, train, making('score', 'Table', ['read', 'train']), report)).toBe('score')
  expect(open(read, making('score', 'Table', ['read'], { sensitive: 'all' }), report)).toBe('report')
  expect(findOutcome(aRun([read]))).toBeUndefined()
})

test('a failure is explained by the upstream warning that names its column, or else by the nearest', () => {
  const warns = (id: string, upstream: string[], column: string) =>
    anOperator({ id, upstream, warnings: [{ code: 'stray_text', message: `column "${column}" is text` }] })
  const before = [warns('beside', [], 'salary'), warns('read', [], 'salary'), warns('join', ['read'], 'age')]
  const explain = (message: string) =>
    findUpstreamWarning(
      aRun([...before, anOperator({ id: 'mean', upstream: ['join'], error: { message } })]),
      'mean',
    )?.id
  expect([explain('salary is no number'), explain('out of memory')]).toEqual(['read', 'join'])
})

test('scores come first, without the column that repeats the probability', () => {
  const show = (names: string[], ...rows: unknown[][]) =>
    putScoresFirst(
      names.map((name) => ({ name })),
      rows,
    ).map(({ name }) => name)
  const [score, no, yes] = ['predict_probability', 'predict_probability_No', 'predict_probability_Yes']
  expect(show(['id', score, no, yes], [1, 0.2, 0.8, 0.2])).toEqual([score, no, 'id'])
  expect(show(['id', score, no, yes], [1, 0.8, 0.8, 0.2], [2, 0.7, 0.3, 0.7])).toEqual([score, no, yes, 'id'])
  expect(show(['id', 'cluster', 'predict_me'])).toEqual(['id', 'cluster', 'predict_me'])
})

test('Home never takes an older run, or a part of one, for the latest result', () => {
  const [old, failed] = [
    { id: 'old', state: 'succeeded', at: at(0) },
    { id: 'failed', state: 'failed', at: at(5) },
  ]
  const part = { id: 'part', state: 'succeeded', at: at(5), is_partial: true }
  expect(findLatestRun([part, failed, old], [])).toBe(failed)
  expect(findLatestRun([part, { ...failed, superseded_by: 'part' }, old], [])).toBe(part)
  const refused = [{ enabled: true, failure: { due_at: at(3) } }]
  expect(findLatestRun([old], refused)).toEqual({ state: 'failed', at: at(3) })
  expect(findLatestRun([failed, old], refused)).toBe(failed)
})

test('Home reads the five scheduled DAGs that were due last', () => {
  const schedule = (second: number, target: object, enabled = true) => ({
    enabled,
    target,
    last_due_at: at(second),
  })
  const many = Array.from({ length: 200 }, (_, index) => schedule(index, { dag: `d${index >> 1}` }))
  const others = [schedule(300, { task: 'mail' }), schedule(300, { dag: 'paused' }, false)]
  expect(listScheduledDags([...many, ...others])).toEqual(['d99', 'd98', 'd97', 'd96', 'd95'])
})
