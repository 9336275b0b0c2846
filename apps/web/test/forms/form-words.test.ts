import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { catalog, documentWith, parse } from '../../../../packages/dag/test/document/documents.ts'
import { requests } from '../../src/api/client.ts'
import { keyOf, queryClient } from '../../src/api/queries.ts'
import { readAdvisedStep } from '../../src/forms/advised-step.ts'
import { withHints } from '../../src/forms/builtin-hints.ts'
import { groupParams } from '../../src/forms/param-kind.ts'
import { describeAtField } from '../../src/forms/problem-words.ts'
import { classifyDefault } from '../../src/forms/value-shape.ts'
import { errorText } from '../../src/text/server-text.ts'
import { loadTexts } from '../../src/text/texts.ts'

beforeAll(() => loadTexts('en'))

test.each([
  ['join', { keys: [''] }, 'Choose a column.'],
  ['join', {}, 'Choose a column.'],
  ['filter', {}, 'Add a condition, or enter an expression.'],
  ['filter', { conditions: [{ column: '', op: '' }] }, 'Choose a column. Choose a comparison.'],
  ['filter', { conditions: [{ column: 'a', op: '>' }] }, 'Enter a value.'],
  ['group_by', { keys: ['a'], aggregates: { b: [] } }, 'Choose a function.'],
  ['derive', { expressions: [{ name: '', expression: '' }] }, 'Enter a name. Enter an expression.'],
  ['replace_values', { column: 'a', replacements: [{ from: '' }] }, 'Enter a value.'],
  ['read_file', {}, 'Choose either a data set or a path.'],
  ['load_model', {}, 'Choose a model.'],
  ['write_dataset', {}, 'Enter a name.'],
  ['gbdt', {}, 'Choose a column.'],
  ['gbdt', { target: 'y', n_estimators: 0 }, '0 is not allowed. Enter 1 or more.'],
  ['gbdt', { target: 'y', n_estimators: 'many' }, 'Enter a whole number.'],
])('the form of %s with %j says: %s', (name, params, words) => {
  const result = parse(documentWith({ step: { algo_name: name, params } }))
  const problems = result.ok ? [] : result.problems.filter(({ code }) => code !== 'input_unwired')
  expect(problems.map(describeAtField).join(' ')).toBe(words)
})

test.each([
  ['write_file', 'partition_by', 'unset'],
  ['write_sql', 'keys', 'unset'],
  ['model_gbdt', 'weight_col', 'unset'],
  ['scale', 'exclude', 'unset'],
  ['scale', 'columns', 'suitable'],
  ['deduplicate', 'keys', 'all'],
  ['model_deploy', 'name', 'automatic'],
])('an empty field of %s for %s is %s', (name, param, meaning) => {
  expect(classifyDefault(catalog.get(`algo_local_${name}`)!.params.properties[param]!)).toBe(meaning)
})

const convert = 'column "a" is string, not a number; convert it first (algo_local_cast), or leave it out'
const mismatch =
  'column "a" is int64 and large_string, and neither holds all values; give it one type (algo_local_cast)'

test.each([
  [convert, 'column "a" is text, not a number; convert it first (“Change types”), or leave it out'],
  [
    mismatch,
    'column "a" is a whole number and text, and neither holds all values; give it one type (“Change types”)',
  ],
  ['column "is string algo_local_cast" is float64', 'column "is string algo_local_cast" is a number'],
  ['column "a" is float32, and was float64 in training', null],
  ['TypeError: column "a" is int64 in algo_local_cast', null],
  ['/srv/algo_local_cast.py and algo_local_unknown', null],
])("a message uses the palette's words, except in the user's own text: %s", (message, shown) => {
  const key = keyOf(requests.listAlgorithms({ all: true }))
  queryClient.setQueryData(key, { items: [catalog.get('algo_local_cast')] })
  onTestFinished(() => queryClient.clear())
  expect(errorText({ code: 'TASK_INVALID_INPUT', message })).toBe(shown ?? message)
})

const tableOf = (type: string, cell: unknown, name = 'a') => ({
  columns: [{ name, type }],
  rows: [[cell], [null]],
})

test.each([
  [convert, [tableOf('string', 'Yes')], { input: 0, params: { types: { a: 'bool' } } }],
  [convert, [undefined], { input: 0, params: { types: { a: 'float' } } }],
  [mismatch, [tableOf('int64', 1), tableOf('string', '1')], { input: 1, params: { types: { a: 'int' } } }],
  [
    'feature "a" has 2 missing values; fill them first (algo_local_fill_missing)',
    [undefined],
    { params: { columns: ['a'] } },
  ],
  [
    'the left key "a" is numeric, the right key "b" is text; convert them to the same type (algo_local_cast)',
    [tableOf('int64', 1), tableOf('string', '1', 'b')],
    { input: 1, params: { types: { b: 'int' } } },
  ],
  ['operator "a" (algo_local_cast) makes b', [undefined], null],
  ['no column "x (algo_local_cast)"', [undefined], null],
  ['train a regression (algo_local_model_linear)', [undefined], null],
])('advice becomes a filled-in operator: %s', (message, inputs, step) => {
  expect({ step: readAdvisedStep(message, catalog as never, inputs as never) }).toMatchObject({ step })
})

test('the conditions of a filter come before its SQL', () => {
  const { first } = groupParams(withHints(catalog.get('algo_local_filter')!), { expression: 'a > 1' })
  expect([first[0], first.at(-1)]).toEqual(['conditions', 'expression'])
})
