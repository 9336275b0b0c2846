import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { suggestPython, suggestSql, type CodeLanguage } from '../../src/forms/code/completions.ts'
import { expressionFunctions } from '../../src/forms/code/sql-words.ts'

const columnsOf = (...names: string[]) => names.map((name) => ({ name, type: 'integer', nulls: 0 }))
const columns = columnsOf('age', 'pay 0', 'order', '年龄', 'a"b')
const scope = {
  inputs: [
    { name: 't1', source: 'Customers', columns },
    { name: 't2', source: 'Shops', columns: columnsOf('city') },
    { name: 't3', source: null, columns: null },
  ],
  columns,
  values: ['limit'],
  references: ['parameters.day'],
}

/** The texts that are offered at the `|`. */
function offered(language: CodeLanguage, marked: string): string[] {
  const [text, at] = [marked.replace('|', ''), marked.indexOf('|')]
  const found = language === 'python' ? suggestPython(text, at, scope) : suggestSql(text, at, language, scope)
  return found?.options.map(({ label, insert }) => insert ?? label) ?? []
}
const quoted = ['age', '"pay 0"', '"order"', '年龄', '"a""b"']

test.each<[CodeLanguage, string, string[]]>([
  ['query', 'SELECT * FROM |', ['t1', 't2']],
  ['query', 'SELECT t1.| FROM t1', quoted],
  ['query', 'SELECT s.c| FROM t1 JOIN t2 AS s ON true', ['city']],
  ['query', 'SELECT s.| FROM t1 c, t2 s', ['city']],
  ['query', 'SELECT ${{ par|}}', ['${{ parameters.day }}']],
  ['query', "SELECT 'a|'", []],
  ['query', 'SELECT 1 -- a|', []],
  ['query', 'SELECT age AS a|', []],
  ['expression', `'it"s' = "pa|"`, quoted],
  ['bound', 'SELECT * FROM shop WHERE n < :|', ['limit']],
  ['python', 'x = params["|"]', ['limit']],
  ['python', 'x = table["|"]', ['age', 'pay 0', 'order', '年龄', 'a\\"b', 'city']],
  [
    'python',
    'ctx.|',
    'value values metric figure file link checkpoint metrics curves files links due_at interval connection skip not_yet'.split(
      ' ',
    ),
  ],
  ['python', 'x = inputs[|]', ['0', '1', '2']],
  ['python', '# ctx.|', []],
])('%s offers at %s: %j', (language, text, expected) => expect(offered(language, text)).toEqual(expected))

test('an expression is offered no tables and no aggregates', () => {
  expect(offered('query', "-- it's\nSELECT a|")).toEqual(
    expect.arrayContaining(['age', 'city', 't1', 'avg', 'FROM']),
  )
  expect(
    offered('expression', 'a|').filter((text) => ['age', 'city', 't1', 'avg', 'FROM'].includes(text)),
  ).toEqual(['age'])
})

const readPython = (path: string): string =>
  readFileSync(new URL(`../../../../packages/operators/src/celeriac/${path}`, import.meta.url), 'utf8')

test('the suggested functions and the step API are those of the worker', () => {
  const [table = ''] = /^FUNCTIONS = \{[^}]*/m.exec(readPython('sql/expression.py')) ?? []
  const names = table.replaceAll(/"\w+":|^.*/g, '').match(/\w+/g)
  expect(expressionFunctions.toSorted()).toEqual(names?.toSorted())
  const methods = readPython('steps/step_context.py').match(/(?<=^ {4}def )[a-z]\w*/gm)
  expect(offered('python', 'ctx.|').toSorted()).toEqual(methods?.toSorted())
})
