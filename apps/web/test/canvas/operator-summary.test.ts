import i18next from 'i18next'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { manifestOf, readDocument } from '../../src/document/document.ts'
import { summarizeOperator } from '../../src/graph/operator-summary.ts'
import { loadTexts } from '../../src/text/texts.ts'

async function summarize(details, language = 'en') {
  await loadTexts(language)
  const operator = readDocument({ dag: { operator_details: { one: details } } }).operators.get('one')
  const wording = {
    t: i18next.getFixedT(language, 'canvas'),
    isChinese: language === 'zh',
    datasets: [{ id: 40, name: 'credit' }],
  }
  return summarizeOperator(operator, manifestOf(catalog, operator), wording)
}

test.each([
  ['split', {}, '20% held out'],
  ['split', { test: 0.3 }, '30% held out'],
  ['split', { ext1: 0.3 }, '70% held out'],
  ['split', { test: '${{ parameters.share }}' }, 'Held-out share: ${{ parameters.share }}'],
  ['read_file', { dataset: 5 }, 'Data set: 5'],
  ['read_file', { dataset: 40 }, 'Data set: credit'],
  ['read_file', { data_id: '40' }, 'Data set: credit'],
  ['sql', { query: 'SELECT *\n  FROM t1' }, 'SELECT * FROM t1'],
  ['join', { keys: ['id', 'day'] }, 'inner · id, day'],
  ['gbdt', { n_estimators: 5, target: 'risk' }, 'Label column: risk · Trees: 5'],
  ['python', { code: '# Adds the rate\ndef run(a, b):\n  return a' }, 'Adds the rate'],
  ['python', { code: 'def run(a, b):\n  return a', row_wise: true }, 'a · Row-wise'],
  ['not_installed', { size: 0 }, 'size: 0'],
])('%s with %j reads "%s"', async (name, params, line) => {
  expect(await summarize({ algo_name: name, params })).toBe(line)
})

test('waits, child runs and tasks have a summary', async () => {
  expect(await summarize({ wait: '10m' })).toBe('10m')
  expect(await summarize({ run: 'daily' })).toBe('daily')
  expect(await summarize({ task: 'send', args: [1], kwargs: { to: 'all' } })).toBe('1 · to: all')
})

test('a summary is in the language of the page', async () => {
  expect(await summarize({ algo_name: 'split' }, 'zh')).toBe('留出 20%')
  expect(await summarize({ algo_name: 'gbdt', params: { target: 'risk' } }, 'zh')).toBe('标签列：risk')
})

test('the settings of a sensitive operator are not drawn', async () => {
  expect(await summarize({ task: 'pay', args: [4111], sensitive: true })).toBe('')
})
