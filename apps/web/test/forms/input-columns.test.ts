import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { emptyDocumentWith, ManifestIndex, readDocument } from '../../src/document/document.ts'
import { findInputColumns } from '../../src/forms/columns-at.ts'

const algorithms = new ManifestIndex(catalog.all())
const document = readDocument(
  {
    dag: {
      operator_rels: { read: ['code'], code: ['pick'], pick: ['train'] },
      operator_details: {
        read: { algo_name: 'read_file', params: { dataset: 4 } },
        code: { algo_name: 'python' },
        pick: { algo_name: 'select_columns', params: { exclude: ['id'] } },
        train: { algo_name: 'gbdt' },
      },
    },
  },
  emptyDocumentWith(algorithms),
)
const table = (name: string) => ({
  columns: ['id', name].map((each) => ({ name: each, type: 'string', nulls: 0 })),
})
const datasets = [{ id: 4, ...table('raw') }] as never
const previewed = new Map([
  ['code', { document, view: { outputs: [{ port: 0, ...table('previewed') }] } as never }],
])
const ran = (isGuess: boolean) => new Map([['0 code', { ...table('ran'), isGuess }]])

test.each([
  ['only the data set', {}, 'raw', true],
  ['an outdated draft run', { tried: ran(true) }, 'ran', true],
  ['a preview and an outdated draft run', { tried: ran(true), previewed }, 'previewed', false],
  ['a preview and a current draft run', { tried: ran(false), previewed }, 'ran', false],
])('with %s, the best known columns are carried to the input', (_, seen, name, isGuess) => {
  expect(findInputColumns({ document, algorithms, datasets, ...seen }, 'train', 0)).toMatchObject({
    columns: [{ name }],
    isGuess,
  })
})

test('missing values are counted only at the output where they were measured', () => {
  const details = {
    read: { algo_name: 'read_file', params: { dataset: 4 } },
    keep: { algo_name: 'filter' },
    train: { algo_name: 'gbdt' },
  }
  const filtered = readDocument(
    { dag: { operator_rels: { read: ['keep'], keep: ['train'] }, operator_details: details } },
    document,
  )
  const gaps = [{ id: 4, columns: [{ name: 'delay', type: 'integer', nulls: 9 }] }] as never
  const isCountedAt = (id) =>
    findInputColumns({ document: filtered, algorithms, datasets: gaps }, id, 0)?.columns[0]?.isCounted
  expect(['keep', 'train'].map(isCountedAt)).toEqual([true, false])
})
