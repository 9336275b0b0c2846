import { stringifyDecoded, type JsonObject, type JsonValue } from '@celeriac/core'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { objectIn } from '../../src/document/json.ts'
import { withHints } from '../../src/forms/builtin-hints.ts'
import { kindOf } from '../../src/forms/param-kind.ts'
import {
  anyTypes,
  longIntegerType,
  readItems,
  readJson,
  readTyped,
  showItems,
  showTyped,
} from '../../src/forms/read-typed.ts'
import { settleKeys, syncRows, toMap } from '../../src/forms/rows/map-draft.ts'
import { setField } from '../../src/forms/rows/record-fields.tsx'
import { isTrainer, searchedSchema, tunableParams } from '../../src/forms/trainer-schemas.ts'
import { canShow, shapeOf } from '../../src/forms/value-shape.ts'

const specOf = (algorithm: string, name: string) =>
  withHints(catalog.get(algorithm)!).params.properties[name]!

test('only free-form parameters of built-in algorithms are JSON boxes', () => {
  const boxes = catalog.all().flatMap((manifest) =>
    Object.entries(withHints(manifest).params.properties)
      .filter(([, spec]) => kindOf(spec) === 'any')
      .map(([name]) => `${manifest.algo_name}.${name}`),
  )
  expect(boxes).toEqual(['algo_local_http.body', 'algo_local_last_value.default', 'algo_local_python.schema'])
})

test.each([
  ['filter', 'expression', 'code'],
  ['filter', 'conditions', 'list'],
  ['derive', 'expressions', 'list'],
  ['group_by', 'aggregates', 'map'],
  ['date_parts', 'parts', 'choices'],
  ['model_forest', 'class_weight', 'either'],
  ['model_forest', 'max_features', 'scalar'],
  ['model_forest', 'x_cols', 'columns'],
  ['param_search', 'space', 'trainerParams'],
  ['tfidf', 'stop_words', 'scalars'],
])('the form of %s takes %s as %s', (name, param, kind) => expect(kindOf(specOf(name, param))).toBe(kind))

test('every parameter of every trainer can be searched with a list, and numbers with a range too', () => {
  const trainers = catalog.all().filter(isTrainer)
  expect(trainers.length).toBeGreaterThan(10)
  const titles = { values: '', range: '' }
  for (const [name, spec] of trainers.flatMap((trainer) => tunableParams(trainer, true))) {
    const schema = searchedSchema(spec, titles)
    expect(['either', 'choices', 'scalars'], name).toContain(shapeOf(schema))
    if (typeof spec['default'] !== 'object')
      expect(canShow(schema, [spec['default'] ?? null]), name).toBe(true)
  }
  expect(canShow(searchedSchema(specOf('model_forest', 'max_depth'), titles), { min: 1, max: 4 })).toBe(true)
  expect(canShow(searchedSchema(specOf('model_forest', 'criterion'), titles), { min: 1, max: 4 })).toBe(false)
})

test.each<[string, string, JsonValue]>([
  ['cast', 'types', '${{ parameters.types }}'],
  ['cast', 'types', ['age']],
  ['date_parts', 'parts', ['year', 'decade']],
  ['tfidf', 'stop_words', ['a', 1]],
  ['model_forest', 'class_weight', [1, 2]],
])('the control of %s.%s leaves %j to a text field', (algorithm, name, value) =>
  expect(canShow(specOf(algorithm, name), value)).toBe(false),
)

test("a condition's value follows its operator", () => {
  const schema = objectIn(specOf('filter', 'conditions')['items'])
  const withOp = (condition: JsonObject, op: string) => setField(schema, condition, 'op', op)
  expect(withOp({ op: '=', value: 3 }, 'in')).toEqual({ op: 'in', value: [3] })
  expect(withOp({ op: 'in', value: [3] }, '<')).toEqual({ op: '<', value: 3 })
  expect(withOp({ op: 'in', value: [3, 4] }, '<')).toEqual({ op: '<', value: [3, 4] })
  expect(withOp({ op: '=', value: 3 }, 'missing')).toEqual({ op: 'missing' })
})

const id = '3544790567247868102'

test('a long integer keeps its digits, or is refused', () => {
  expect(readTyped(id, ['string', 'number'])).toBe(id)
  expect(readItems(`1, ${id}`, ['string', 'number'])).toEqual([1, id])
  expect(readTyped(id, ['integer'])).toMatchObject({ reason: 'tooLarge' })
  expect(stringifyDecoded(readTyped(id, anyTypes))).toBe(id)
  expect(stringifyDecoded(readTyped(id, ['integer', longIntegerType]))).toBe(id)
  expect(stringifyDecoded(readJson(`{"a": ["x", -${id}]}`))).toBe(`{"a":["x",-${id}]}`)
  expect(readJson(`{"${id}": "\\" ${id}", "b": 1e21}`)).toEqual({ [id]: `" ${id}`, b: 1e21 })
  expect(readJson('[1e999]')).toMatchObject({ reason: 'needsQuotes', text: '1e999' })
  // A line of items would turn it into a text at the next edit.
  expect(
    canShow({ type: 'array', items: { type: ['string', 'number'] } }, readJson(`[${id}]`) as JsonValue),
  ).toBe(false)
})

test.each([
  ['2.0', 'number', '2.0'],
  ['+2', 'number', '2'],
  ['2e3', 'number', '2000.0'],
  ['2.0', 'integer', '2'],
  ['2e3', 'integer', '2000'],
])('%s in a field of the type %s is %s', (typed, type, shown) =>
  expect(showTyped(readTyped(typed, [type]) as JsonValue, [type])).toBe(shown),
)

test.each<JsonValue>([
  '',
  ' a',
  'a, b',
  '"',
  'say "hi"',
  '7',
  '007',
  7,
  -0.5,
  'true',
  true,
  'null',
  null,
  '[',
  id,
  'a\nb',
  '年龄',
])('the value %j reads back as it is shown', (value) => {
  const scalars = ['string', 'number', 'boolean', 'null']
  expect(readTyped(showTyped(value, anyTypes), anyTypes)).toBe(value)
  expect(readItems(showItems([value, value], scalars), scalars)).toEqual([value, value])
})

test('a row keeps its key in the document while its typed key is taken, and gets the new one once it is free', () => {
  const [first, second] = syncRows([], { a: 1, b: 2 })
  const clashing = settleKeys([first!, { ...second!, key: 'a' }])
  expect(toMap(clashing)).toEqual({ a: 1, b: 2 })
  expect(toMap(settleKeys([{ ...first!, key: 'c' }, clashing[1]!]))).toEqual({ c: 1, a: 2 })
})

test('a row without a key survives an undo of other rows', () => {
  const rows = [...syncRows([], { a: 1 }), { id: 9, key: '', written: null, value: 'kept' }]
  expect(syncRows(rows, { z: 5 }).map(({ key, value }) => [key, value])).toEqual([
    ['z', 5],
    ['', 'kept'],
  ])
})

test('a full-width comma separates numbers, and stays in a text', () => {
  expect(readItems('8，16', ['integer', 'null'])).toEqual([8, 16])
  expect(readItems('30,000, 80,000', ['number'])).toMatchObject({ reason: 'thousands', text: '30,000' })
  expect(readItems('1, 500,2000,0.5,100', ['number'])).toEqual([1, 500, 2000, 0.5, 100])
  expect(readItems('甲，乙', ['string'])).toEqual(['甲，乙'])
})
