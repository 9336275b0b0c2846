import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { connect, disconnect, pasteFragment, renameOperator } from '../../src/document/commands/index.ts'
import { type DagDocument, emptyDocumentWith, readDocument } from '../../src/document/document.ts'
import { copyFragment } from '../../src/document/fragment.ts'
import { changeText } from '../../src/document/text-document.ts'
import { documentOf, opened } from './documents.ts'

const text = `dag:
  operator_list: [split, train, score, deploy]
  operator_rels:
    split: [score]
    train: [score,   'deploy'] # the model
  operator_details:
    split: { algo_name: algo_local_split_data }
    train: { algo_name: algo_local_model_gbdt }
    score: { algo_name: algo_local_model_predict }
    deploy: { algo_name: algo_local_model_deploy }
`
const manifests = new Map(catalog.all().map((manifest) => [manifest.algo_name, manifest]))
const document = readDocument(opened(text).data, emptyDocumentWith(manifests))
const textOf = ({ data }: DagDocument): string => changeText(opened(text), data).document.text
const wires = ({ edges }: DagDocument): string[] =>
  edges.map((edge) => `${edge.source}.${edge.sourcePort} ${edge.target}.${edge.targetPort}`)

test('short edges are drawn at their ports, and unclear ones at none', () => {
  expect(wires(document)).toEqual(['split.null score.null', 'train.0 score.1', 'train.0 deploy.0'])
})

test('their ports follow a change of the algorithm', () => {
  const dag = document.data['dag'] as { operator_details: object }
  const details = { ...dag.operator_details, split: { algo_name: 'algo_local_read_file' } }
  const changed = readDocument({ dag: { ...dag, operator_details: details } }, document)
  expect(wires(changed)[0]).toBe('split.0 score.0')
})

test('renaming and disconnecting change no other byte', () => {
  expect(textOf(renameOperator(document, { from: 'score', to: 'ask' }))).toBe(text.replaceAll('score', 'ask'))
  expect(textOf(disconnect(document, document.edges.slice(2)))).toBe(text.replace(",   'deploy'", ''))
})

test('drawing an edge replaces the unclear one', () => {
  const edge = { source: 'split', sourcePort: 1, target: 'score', targetPort: 0 }
  expect(textOf(connect(document, { edge }))).toBe(
    text.replace('[score]', '[{ target: score, source_index: 1, target_index: 0 }]'),
  )
})

test('copies keep their short edges', () => {
  const fragment = documentOf(copyFragment(document, ['train', 'score']))
  const pasted = pasteFragment(document, { fragment })
  expect(wires(pasted).at(-1)).toBe('train_2.0 score_2.1')
  expect(textOf(pasted)).toContain('train_2: [score_2]')
})
