import type { AlgorithmManifest } from '@celeriac/dag'
import { describe, expect, it } from 'vitest'
import { findEntries, idOfEntry } from '../../src/canvas/palette/palette-entries.ts'
import { withSuggestion } from '../../src/canvas/problems/problem-places.ts'
import { emptyDocument, readDocument } from '../../src/document/document.ts'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { columnsAt } from '../../src/forms/columns-at.ts'
import { groupParams, kindOf, readScalar } from '../../src/forms/param-kind.ts'
import { partIn } from '../../src/graph/view-window.ts'
import { changedParts, diffLines } from '../../src/compare/line-diff.ts'
import type { GraphOperator } from '../../src/graph/graph-data.ts'

const param = (type: string | readonly string[], rest = {}) => ({
  type,
  title: 't',
  description: 'd',
  ...rest,
})
const manifest = (given: Partial<AlgorithmManifest>): AlgorithmManifest =>
  ({
    algo_name: 'algo_local_x',
    en_name: 'X',
    cn_name: '某',
    category: 'preprocess',
    cn_category: '数据预处理',
    description: '',
    cn_description: '',
    hidden: false,
    inputs: [{ index: 0, name: 'table', type: ['Table'], required: true, multiple: false, cn_name: '表' }],
    outputs: [{ index: 0, name: 'table', type: 'Table' }],
    params: { type: 'object', properties: {} },
    ...given,
  }) as AlgorithmManifest
const read = manifest({
  algo_name: 'algo_local_read_file',
  en_name: 'Read file',
  cn_name: '读文件',
  category: 'read',
  inputs: [],
})
const gbdt = manifest({
  algo_name: 'algo_local_model_gbdt',
  en_name: 'Gradient boosted trees',
  cn_name: 'GBDT',
  category: 'train',
  outputs: [{ index: 0, name: 'model', type: 'Model' }],
})
const algorithms = new Map([read, gbdt, manifest({})].map((each) => [each.algo_name, each]))

describe('the palette', () => {
  const found = (search: string, wanted = {}) => findEntries(algorithms, { search, wanted }).map(idOfEntry)

  it('finds algorithms in English, in Chinese and by the name of documents', () => {
    for (const search of ['gradient', 'gbdt', 'model_gbdt', 'GBDT'])
      expect(found(search)[0]).toBe('algo_local_model_gbdt')
    expect(found('读文件')).toEqual(['algo_local_read_file'])
  })
  it('offers only what takes the very type of a port', () => {
    expect(found('', { takes: 'Table' })).toContain('algo_local_x')
    expect(found('', { takes: 'Model' })).not.toContain('algo_local_x')
    expect(found('', { takes: 'Report' })).toEqual([])
    expect(found('', { gives: ['Model'] })).toEqual(['algo_local_model_gbdt'])
  })
  it('takes the name of a task as a task', () => expect(found('reports.tell')).toEqual(['task']))
})

describe('forms', () => {
  it('choose a field by the schema of a parameter', () => {
    expect(kindOf(param(['integer', 'string', 'null'], { format: 'dataset-id' }))).toBe('dataset')
    expect(kindOf(param(['array', 'null'], { 'x-columns': true, items: { type: 'string' } }))).toBe('columns')
    expect(kindOf(param(['string', 'number', 'boolean', 'null']))).toBe('scalar')
    expect(kindOf(param('boolean'))).toBe('switch')
  })
  it('read scalars as YAML does', () => {
    const types = ['string', 'number', 'null']
    expect([readScalar('0.8', types), readScalar('null', types), readScalar('a', types)]).toEqual([
      0.8,
      null,
      'a',
    ])
    expect(readScalar('1', ['string'])).toBe('1')
  })
  it('show required parameters first, then those that differ from their default', () => {
    const properties = Object.fromEntries(
      ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'y'].map((name) => [
        name,
        param('integer', { default: 1 }),
      ]),
    )
    const own = manifest({ params: { type: 'object', properties, required: ['y'] } })
    expect(groupParams(own, { h: 2, g: 1 })).toEqual({
      first: ['y', 'h', 'a', 'b', 'c', 'd'],
      rest: ['e', 'f', 'g', 'i'],
    })
  })
  it('know the columns of a data set behind other operators', () => {
    const document = readDocument({
      dag: {
        operator_list: ['r', 'x', 'g'],
        operator_rels: { r: [{ target: 'x' }], x: [{ target: 'g' }] },
        operator_details: {
          r: { algo_name: 'algo_local_read_file', params: { data_id: 4, rename: { b: 'c' } } },
          x: { algo_name: 'algo_local_split_data' },
          g: { algo_name: 'algo_local_model_gbdt' },
        },
      },
    })
    const columns = ['a', 'b'].map((name) => ({ name, type: 'number' as const, nulls: 0 }))
    const datasets = [{ id: 4, columns }] as never
    const installed = new Map(catalog.all().map((each) => [each.algo_name, each]))
    expect(columnsAt({ document, algorithms: installed, datasets }, 'g', 0)?.map(({ name }) => name)).toEqual(
      ['a', 'c'],
    )
    expect(columnsAt({ document: emptyDocument, algorithms, datasets }, 'g', 0)).toBeNull()
  })
})

it('a suggestion takes the place of the word that is wrong', () => {
  const problem = { line: 2, column: 3, suggestion: 'max_depth' } as never
  expect(withSuggestion('params:\n  max_dept: 3\n', problem)).toBe('params:\n  max_depth: 3\n')
})

it('two texts differ in the lines that were added and removed', () => {
  const lines = diffLines('a\nb\nc\nd', 'a\nx\nc\nd\ne')
  expect(lines.map(({ kind, text }) => `${kind} ${text}`)).toEqual([
    'same a',
    'removed b',
    'added x',
    'same c',
    'same d',
    'added e',
  ])
  const far = diffLines(
    'a b c d e f g h i j k'.replaceAll(' ', '\n'),
    'a b c d e f g h i j X'.replaceAll(' ', '\n'),
  )
  expect(changedParts(far)[0]).toBeNull()
})

it('a part of a graph has the operators in view, the edges through it and what they join', () => {
  const at = (id: string, x: number, y: number): GraphOperator => ({ id, at: { x, y } }) as GraphOperator
  const operators = [at('in', 0, 0), at('above', 0, -5_000), at('below', 0, 5_000), at('far', 9_000, 0)]
  const byId = new Map(operators.map((operator) => [operator.id, operator]))
  const edge = (source: string, target: string) => ({ source, sourcePort: 0, target, targetPort: 0 })
  const edges = [edge('above', 'below'), edge('far', 'below')]
  const part = partIn({ operators, edges }, byId, { left: -100, top: -100, right: 500, bottom: 500 })
  expect(part.operators.map(({ id }) => id).toSorted()).toEqual(['above', 'below', 'in'])
  expect(part.edges).toEqual([edges[0]])
})
