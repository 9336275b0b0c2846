import { expect, test } from 'vitest'
import {
  addOperator,
  connect,
  removeOperators,
  renameOperator,
  setParam,
  setSetting,
} from '../../src/document/commands/index.ts'
import { type DagDocument, emptyDocument, readDocument } from '../../src/document/document.ts'
import { changeText, readText } from '../../src/document/text-document.ts'
import { canonical, opened } from './documents.ts'

/** The text after a command; a text that was written anew as a whole is marked. */
function after(text: string, command: (document: DagDocument) => DagDocument): string {
  const before = opened(text)
  const { document, isRewritten } = changeText(before, command(readDocument(before.data)).data)
  return isRewritten ? `WRITTEN ANEW\n${document.text}` : document.text
}
const depth =
  (value: number | undefined, id = 'a') =>
  (document: DagDocument) =>
    setParam(document, { id, name: 'depth', value })

test('an unchanged document keeps every byte', () => {
  for (const text of [canonical, canonical.replaceAll('\n', '\r\n'), `\uFEFF${canonical}`]) {
    const change = changeText(opened(text), structuredClone(opened(text).data))
    expect(change.document.text).toBe(text)
    expect(change.edits).toEqual([])
  }
})

const anchored = `x-usual: &usual { depth: 3, trees: 10 } # for all
dag:
  operator_list: [a, b, c]
  operator_rels:
  operator_details:
    a: &a
      algo_name: fit
      params: *usual
    b:
      <<: *a
      timeout: 1h
    c:
      algo_name: fit
      params:
        <<: *usual
        trees: 20
`

test('a changed alias is written out; its anchor and the other aliases stay', () => {
  expect(after(anchored, depth(5, 'c'))).toBe(
    anchored.replace('        trees: 20\n', '        depth: 5\n        trees: 20\n'),
  )
  const text = after(anchored, depth(5, 'a'))
  expect(text).toContain('{ depth: 3, trees: 10 } # for all')
  expect(text).toContain('timeout: 1h')
  expect(readDocument(opened(text).data).operators.get('b')?.params).toEqual({ depth: 3, trees: 10 })
})

test('what others refer to can be removed and renamed', () => {
  const removed = after(anchored, (document) => removeOperators(document, ['a']))
  expect(removed).not.toContain('*a')
  expect(removed).toContain('# for all')
  expect(readDocument(opened(removed).data).operators.get('b')?.params).toEqual({ depth: 3, trees: 10 })
  expect(after(anchored, (document) => renameOperator(document, { from: 'a', to: 'first' }))).toBe(
    anchored.replace('[a, b, c]', '[first, b, c]').replace('    a: &a', '    first: &a'),
  )
})

test('a merged parameter can be left out', () => {
  const text = after(anchored, (document) => setParam(document, { id: 'c', name: 'depth', value: undefined }))
  expect(text).toBe(anchored.replace('        <<: *usual\n        trees: 20', '        trees: 20'))
})

const commented = `# Nightly training
dag:   # the graph
  operator_list:
    - read   # first
    # then
    - fit
  operator_rels: { read: [{ target: fit }] } # wires

  operator_details:
    read: { algo_name: "algo_local_read_file", params: { data_id: 40 } }   # the data

    # tuned by hand
    fit:
      algo_name: 'algo_local_model_gbdt'
      params:
        depth:        5 # not more
        cols: [
          AGE, # years
          SEX,
          ]
        query: |  # of the report
          SELECT 1
            FROM t
      # end of fit
# end
`

test('comments, quotes and alignment of everything else stay', () => {
  expect(after(commented, depth(6, 'fit'))).toBe(commented.replace('5 # not', '6 # not'))
  const algorithm = (document: DagDocument): DagDocument =>
    setSetting(document, { ids: ['read', 'fit'], setting: 'algo_name', value: 'other' })
  expect(after(commented, algorithm)).toBe(
    commented.replace('"algo_local_read_file"', '"other"').replace("'algo_local_model_gbdt'", "'other'"),
  )
  const columns = (document: DagDocument): DagDocument =>
    setParam(document, { id: 'fit', name: 'cols', value: ['AGE'] })
  expect(after(commented, columns)).toContain('AGE, # years')
  const query = (document: DagDocument): DagDocument =>
    setParam(document, { id: 'fit', name: 'query', value: 'SELECT 2\n  FROM t\n' })
  expect(after(commented, query)).toBe(commented.replace('SELECT 1', 'SELECT 2'))
})

test('a new operator comes below the last one and its comments', () => {
  const text = after(commented, (document) => {
    const added = addOperator(document, {
      what: { algorithm: 'algo_local_model_predict' },
      at: { x: 1, y: 2 },
    })
    return connect(added, { edge: { source: 'fit', sourcePort: 0, target: 'predict', targetPort: 0 } })
  })
  expect(text).toContain('    - fit\n    - predict\n')
  expect(text).toContain(
    '{ read: [{ target: fit }], fit: [{ target: predict, source_index: 0, target_index: 0 }] } # wires',
  )
  expect(text).toContain('      # end of fit\n    predict:\n      algo_name: algo_local_model_predict\n')
  expect(text.endsWith('# end\n')).toBe(true)
})

test('a removed operator leaves what is said of others', () => {
  const text = after(commented, (document) => removeOperators(document, ['read']))
  expect(text).toContain('operator_list:\n    # then\n    - fit\n')
  expect(text).toContain('operator_rels: {} # wires')
  expect(text).toContain('    # tuned by hand\n    fit:')
})

test('texts without a document get one below their comments', () => {
  const add = (): DagDocument =>
    addOperator(emptyDocument, { what: { algorithm: 'algo_local_read_file' }, at: { x: 0, y: 0 } })
  const written = `dag:
  operator_rels: {}
  operator_details:
    read_file:
      algo_name: algo_local_read_file
      coordinate:
        x: 0
        y: 0
`
  expect(after('', add)).toBe(written)
  expect(after('# mine', add)).toBe(`# mine\n${written}`)
})

test('JSON stays JSON', () => {
  const json =
    '{"dag": {"operator_list": ["a"], "operator_rels": {}, "operator_details": {"a": {"task": "t"}}}}'
  expect(after(json, depth(3))).toBe(json.replace('"task": "t"', '"task": "t", "kwargs": {"depth": 3}'))
})

test('a text that is no YAML says where', () => {
  const reading = readText('dag:\n  operator_list: [a\n  x: 1\n')
  expect(reading).toMatchObject({ ok: false, fault: { code: 'yaml_syntax', line: 3 } })
  expect(readText('a: 1\n---\nb: 2\n')).toMatchObject({
    ok: false,
    fault: { code: 'multiple_documents', line: 3 },
  })
  expect(readText('- a\n')).toMatchObject({ ok: false, fault: { code: 'wrong_type' } })
  const bomb = `a0: &a0 [x,x,x,x,x,x,x,x,x]\n${Array.from({ length: 9 }, (_, at) => `a${at + 1}: &a${at + 1} [${`*a${at},`.repeat(9)}]`).join('\n')}`
  expect(readText(bomb)).toMatchObject({ ok: false, fault: { code: 'aliases_too_large' } })
})
