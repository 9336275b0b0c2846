/** The editor's conclusions from its draft runs. */
import type { JsonObject } from '@celeriac/core'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { emptyDocumentWith, ManifestIndex, readDocument } from '../../src/document/document.ts'
import { findFailedField } from '../../src/trial/failed-field.ts'
import { collectResults, findSourceRun } from '../../src/trial/trial-results.ts'
import { opened } from '../document/documents.ts'
import { anOperator, aRun } from '../run/an-operator.ts'

const empty = emptyDocumentWith(new ManifestIndex(catalog.all()))
const documentOf = (text: string) => readDocument(opened(text).data, empty)

const source = `parameters: { least: 1 }
dag:
  operator_rels: { read: [query, other], query: [stats] }
  operator_details:
    read: { algo_name: read_file, params: { dataset: 1 } }
    query: { algo_name: sql, coordinate: { x: 0, y: 0 }, params: { query: 'SELECT \${{ parameters.least }}' } }
    stats: { algo_name: describe }
    other: { algo_name: describe }
`
const document = documentOf(source)
const whole = aRun(
  ['read', 'query', 'stats', 'other'].map((id) => anOperator({ id })),
  { id: 'whole' },
)
const leftOut = (id: string) => anOperator({ id, state: 'skipped', reuse: { kind: 'left_out' } })
const part = aRun(
  [
    anOperator({ id: 'read', reuse: { kind: 'taken', run: 'whole' } }),
    anOperator({ id: 'query' }),
    leftOut('stats'),
    leftOut('other'),
  ],
  { id: 'part' },
)

test.each([
  ['x: 0', 'x: 90', {}],
  ['algo_name: sql', 'algo_name: sql, cn_name: Orders', {}],
  ['SELECT', 'SELECT 2,', { query: 'own', stats: 'upstream' }],
  ['dag:', 'frames: plain\ndag:', { read: 'own', query: 'own', stats: 'own', other: 'own' }],
  ['least: 1', 'least: 2', { query: 'own', stats: 'upstream' }],
  ['[query, other], query: [stats]', '[query], query: [stats, other]', { other: 'own' }],
  ['dataset: 1', 'dataset: 2', { read: 'own', query: 'upstream', stats: 'upstream', other: 'upstream' }],
])('changing "%s" to "%s" outdates the results %j', (before, after, expected) => {
  const results = collectResults([{ run: whole, document }], documentOf(source.replace(before, after)))
  const changed = [...results].filter(([, { change }]) => change !== null)
  expect(Object.fromEntries(changed.map(([id, { change }]) => [id, change]))).toEqual(expected)
})

test.each([
  [1, '2026-03-02T00:00:00Z', ['data', 'upstream', 'upstream', 'upstream']],
  [1, '2026-02-28T00:00:00Z', [null, null, null, null]],
  [2, '2026-03-02T00:00:00Z', [null, null, null, null]],
])('data set %i, stored at %s, gives the results of March 1 the marks %j', (id, at, expected) => {
  const run = { ...whole, created_at: '2026-03-01T00:00:00Z' }
  const results = collectResults([{ run, document }], document, [{ id, created_at: at }])
  expect([...results.values()].map(({ change }) => change)).toEqual(expected)
})

test('after a partial trial on a replaced data set, the results that it left out stay outdated', () => {
  const operators = [
    anOperator({ id: 'read' }),
    anOperator({ id: 'query' }),
    leftOut('stats'),
    leftOut('other'),
  ]
  const trials = [
    { run: { ...part, operators, created_at: '2026-03-03T00:00:00Z' }, document },
    { run: { ...whole, created_at: '2026-03-01T00:00:00Z' }, document },
  ]
  const results = collectResults(trials, document, [{ id: 1, created_at: '2026-03-02T00:00:00Z' }])
  expect([...results.values()].map(({ change }) => change)).toEqual([null, null, 'upstream', 'upstream'])
})

test('a partial trial keeps the other results, and those after it stay outdated', () => {
  const edited = documentOf(source.replace('SELECT', 'SELECT 2,'))
  const results = collectResults(
    [
      { run: part, document: edited },
      { run: whole, document },
    ],
    edited,
  )
  expect([...results].map(([id, { run, change }]) => [id, run.id, change])).toEqual([
    ['read', 'whole', null],
    ['query', 'part', null],
    ['stats', 'whole', 'upstream'],
    ['other', 'whole', null],
  ])
})

test('an operator takes its inputs from the newest trial that has them', () => {
  const failed = aRun([anOperator({ id: 'query', state: 'failed' })], { id: 'failed' })
  const without = aRun([leftOut('query')], { id: 'without' })
  expect(findSourceRun([failed, without, part, whole], document, 'stats')?.id).toBe('part')
  expect(findSourceRun([whole], document, 'read')).toBeUndefined()
})

test.each<[string, JsonObject, string, JsonObject, string | null]>([
  ['sql', { query: 'SELEC' }, 'query: syntax error', {}, 'query'],
  ['gbdt', { target: 'paid' }, 'there is no column "paid"', {}, 'target'],
  ['gbdt', { target: 7 }, 'wrong', { problems: [{ param: 'y_col' }] }, 'target'],
  ['cast', { types: { agee: 'integer' } }, 'unknown', { column: 'agee' }, 'types'],
  ['gbdt', { target: 'paid', weight: 'paid' }, 'there is no column "paid"', {}, null],
  ['gbdt', { target: 'paid' }, 'the table has no rows', {}, null],
])('an error of %s with %j, "%s", is placed at its field', (algorithm, params, message, details, field) => {
  const error = { code: 'TASK_INVALID_INPUT', message, details }
  expect(findFailedField(error, catalog.get(algorithm)!, params)).toBe(field)
})
