import { beforeAll, expect, test } from 'vitest'
import { catalog, documentWith, parse } from '../../../../packages/dag/test/document/documents.ts'
import { describeAtField } from '../../src/forms/problem-words.ts'
import { classifyDefault } from '../../src/forms/value-shape.ts'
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
