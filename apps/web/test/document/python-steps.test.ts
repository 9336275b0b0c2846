import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { addOperator, setParam, setPorts } from '../../src/document/commands/index.ts'
import {
  type DagDocument,
  emptyDocumentWith,
  ManifestIndex,
  readDocument,
} from '../../src/document/document.ts'
import { changeText } from '../../src/document/text-document.ts'
import { opened } from './documents.ts'

const text = `dag:
  operator_rels:
    a: [step] # short
    b: [{ target: two, target_index: 1 }]
    step: [{ target: two, target_index: 0 }]
  operator_details:
    a: { algo_name: read_file }
    b: { algo_name: read_file }
    step:
      algo_name: python
      params:
        code: pass # mine
    two:
      algo_name: python
      params: { code: pass, inputs: [left, right] }
`
const document = readDocument(opened(text).data, emptyDocumentWith(new ManifestIndex(catalog.all())))
const wires = ({ edges }: DagDocument): string[] =>
  edges.map((edge) => `${edge.source} ${edge.target}.${edge.targetPort}`).toSorted()
const textOf = ({ data }: DagDocument): string => changeText(opened(text), data).document.text

test('edges stay at their ports when a step gains or loses one', () => {
  const gained = setPorts(document, { id: 'step', side: 'inputs', ports: ['table', 'other'] })
  expect(wires(gained)).toEqual(['a step.0', 'b two.1', 'step two.0'])
  const lost = setPorts(document, { id: 'two', side: 'inputs', ports: ['right'], removed: 0 })
  expect(wires(lost)).toEqual(['a step.0', 'b two.0'])
})

test('code of several lines is written as a block', () => {
  const code = 'if a:\n    b\n'
  expect(textOf(setParam(document, { id: 'step', name: 'code', value: code }))).toContain(
    '        code: | # mine\n          if a:\n              b\n',
  )
  const added = addOperator(document, { what: { algorithm: 'python' }, at: { x: 0, y: 0 }, params: { code } })
  expect(textOf(added)).toContain('      params:\n        code: |\n          if a:\n              b\n')
})
