import { stringifyDecoded, type JsonObject, type JsonValue } from '@celeriac/core'
import { expect, test } from 'vitest'
import { pasteFragment, renameOperator, setParam } from '../../src/document/commands/index.ts'
import { readDocument } from '../../src/document/document.ts'
import { copyFragment } from '../../src/document/fragment.ts'
import { isEqual } from '../../src/document/json.ts'
import { isFullyKnown } from '../../src/document/known-data.ts'
import { DocumentSession } from '../../src/document/session.ts'
import { readStored } from '../../src/document/text-document.ts'
import { anyTypes, readTyped } from '../../src/forms/read-typed.ts'
import { syncRows, toMap } from '../../src/forms/rows/map-draft.ts'
import { documentOf, inProcess } from './documents.ts'

const values =
  '{"rate":1.0,"zero":-0.0,"id":9007199254740993,"code":"9007199254740993","bands":{"50":[2.0,2],"7":"low"}}'
const yaml = `# Prices
dag:
  operator_details:
    price:
      task: shop.price
      coordinate: { x: 10.0, y: 20.0 }
      kwargs:
        rate: 1.0 # a share
        zero: -0.0
        id: 9007199254740993
        code: '9007199254740993'
        bands:
          50: [2.0, 2]
          7: low
`
const json = `{"dag": {"operator_details": {\n  "price": {"task": "shop.price", "kwargs": ${values}}\n}}}`

async function open(text: string): Promise<DocumentSession> {
  const session = new DocumentSession(inProcess())
  await session.open(text)
  return session
}
const paramsIn = (text: string, id = 'price') => stringifyDecoded(documentOf(text).operators.get(id)?.params)

async function type(session: DocumentSession, name: string, text: string): Promise<string> {
  session.run('set', (now) =>
    setParam(now, { id: 'price', name, value: readTyped(text, anyTypes) as JsonValue }),
  )
  return (await session.settled()).text
}

test.each([
  ['YAML', yaml],
  ['JSON', json],
])('an operator in %s keeps its values when it is copied and renamed', async (_, source) => {
  const session = await open(source)
  const fragment = documentOf(copyFragment(session.getState().document, ['price']))
  session.run('rename', (now) => renameOperator(now, { from: 'price', to: 'first' }))
  session.run('paste', (now) => pasteFragment(now, { fragment }))
  const { text, isRewritten } = await session.settled()
  expect([paramsIn(text, 'first'), paramsIn(text), isRewritten]).toEqual([values, values, false])
})

test('1 and 1.0 are different edits, also in the history of a restored draft', async () => {
  const session = await open(yaml)
  expect(await type(session, 'rate', '1')).toBe(yaml.replace('rate: 1.0', 'rate: 1'))
  const restored = new DocumentSession(inProcess())
  await restored.restore(structuredClone(await session.draft()))
  restored.undo()
  expect(stringifyDecoded((await restored.settled()).document.operators.get('price')?.params)).toBe(values)
  expect(await type(session, 'rate', '1.0')).toBe(yaml)
})

test.each([
  '{"7":"low","50":[2.0,2]}',
  '{"50":[2,2.0],"9":1.0,"7":"low"}',
  '[-12345678901234567891,{"2":1,"1":2}]',
])('the typed value %s is written as it is', async (typed) => {
  const text = await type(await open(yaml), 'bands', typed)
  expect(paramsIn(text)).toContain(`"bands":${typed}`)
  expect(text).toContain('rate: 1.0 # a share')
})

test('a change of order in the text reaches the rows of the form', async () => {
  const session = await open(yaml)
  const bands = async () =>
    (await session.settled()).document.operators.get('price')?.params['bands'] as JsonObject
  const rows = syncRows([], await bands())
  expect(stringifyDecoded(toMap(rows))).toBe('{"50":[2.0,2],"7":"low"}')
  session.type(yaml.replace(/(.*50:.*\n)(.*\n)/, '$2$1'))
  expect(syncRows(rows, await bands()).map(({ key }) => key)).toEqual(['7', '50'])
})

test('a stored version with floats equals the document that it was made of, and has its places', async () => {
  const { data } = (await open(yaml)).getState().document
  const stored = readStored({ source: yaml, document: JSON.parse(JSON.stringify(data)) })
  expect(isEqual(stored, data)).toBe(true)
  expect(readDocument(stored).operators.get('price')?.at).toEqual({ x: 10, y: 20 })
})

test('a copied command keeps the text of its arguments', () => {
  const document = documentOf('dag: { operator_details: { a: { command: { args: [2.50, 0042] } } } }')
  expect(paramsIn(copyFragment(document, ['a']), 'a')).toBe('{"args":["2.50","0042"]}')
})

test.each([
  ['[1, 0.5, op_01, 30s]', true],
  ['[1.0]', false],
  ['2e3', false],
  ['-9007199254740993', false],
  ['{ long: 1, a: 2 }', false],
])('a document with %s can be opened from its plain JSON: %s', (value, expected) => {
  const text = `dag: { operator_details: { a: { algo_name: x, params: { seed: 1, v: ${value} } } } }`
  expect(isFullyKnown(text, JSON.parse(JSON.stringify(documentOf(text).data)))).toBe(expected)
})

test('a float among the arguments of a command is written in place', async () => {
  const source = '# Prices\ndag: { operator_details: { price: { command: { args: [2] } } } }'
  expect(await type(await open(source), 'args', '[2.0]')).toBe(source.replace('[2]', '[2.0]'))
})
