import { expect, test } from 'vitest'
import { columnsAfter } from '../../../src/document/columns/column-trail.ts'
import { readTrails } from '../../../src/document/columns/read-trails.ts'
import { catalog } from '../documents.ts'

const dataset = ['a', 'b', 'c'].map((name) => ({ name, type: 'number', nulls: 0 }))

/** The trail to an operator that stands behind `read` and `step`. */
function trailBehind(algorithm: string, params: object, port: number, feeder = 'read') {
  const relations = { read: [] as object[], step: [{ target: 'end', source_index: port }] as object[] }
  relations[feeder as 'read' | 'step'].push({ target: 'step' })
  const dag = {
    operator_list: ['read', 'step', 'end'],
    operator_rels: relations,
    operator_details: {
      read: { algo_name: 'algo_local_read_file', params: { data_id: 4 } },
      step: { algo_name: `algo_local_${algorithm}`, params },
      end: { algo_name: 'algo_local_model_gbdt' },
    },
  }
  const found = readTrails(JSON.stringify({ dag }), 'end', { algorithms: catalog })
  if (found === null || 'problems' in found) throw new Error('the document cannot be read')
  return found.inputs[0]!.trail
}

test.each([
  ['split_data', {}, 1, 'a b c', true],
  ['select_columns', { include: ['c', 'a'], rename: { a: 'x' } }, 0, 'c x', true],
  ['select_columns', { exclude: ['a'], order: ['c'] }, 0, 'c b', true],
  ['select_columns', { exclude: ['a'], misspelt: 1 }, 0, 'b c', true],
  ['select_columns', { regex: 'b.*', exclude: ['a'] }, 0, 'b c', false],
  ['standardize', { columns: ['b'], keep_original: true }, 0, 'a b c b_std', true],
  ['label_encode', { columns: ['b'] }, 0, 'a b c', true],
  ['fill_missing', { indicator: true }, 0, 'a b c', false],
  ['kmeans', {}, 0, 'a b c', true],
  ['kmeans', {}, 1, 'a b c cluster', true],
  ['model_predict', { keep_cols: ['a'], result_col: 'y' }, 0, 'a y predict_probability', false],
  ['model_predict', { keep_cols: ['pc1', 'a'] }, 0, 'pc1 a predict_result predict_probability', false],
  ['derive', { expressions: [{ name: 'x' }, { name: 'a' }, 7] }, 0, 'a b c x', true],
  ['split_column', { column: 'a', into: ['x', 'y'] }, 0, 'a b c x y', true],
  ['flag_rows', { column: 'a', name: 'x' }, 0, 'a b c x', true],
  ['date_parts', { columns: ['a'], parts: ['year', 'hour'] }, 0, 'b c a_year a_hour', true],
  ['pca', { columns: ['a', 'b'], n_components: 2 }, 0, 'c pc1 pc2', true],
  ['pca', { exclude: ['c'] }, 0, 'c pc1', false],
  ['binning', { y_col: 'c', keep_original: true }, 0, 'a b c a_bin b_bin', false],
  ['binning', { edges: { b: [1] }, keep_original: true }, 0, 'a b c b_bin', true],
  ['target_encode', { columns: ['a'] }, 0, 'a b c', false],
  ['tfidf', { columns: ['a'] }, 0, 'b c', false],
  ['pivot', { keys: ['c'], names_from: 'a' }, 0, 'c', false],
  ['group_by', { keys: ['c'], aggregates: { b: ['sum'], a: ['max'] } }, 0, 'c rows a_max b_sum', true],
  ['append', { source_col: 'from' }, 0, 'a b c from', true],
  ['join', { how: 'anti' }, 0, 'a b c', true],
  ['join', {}, 0, 'a b c', false],
  ['test_sleep', {}, 0, 'a b c', false],
])(
  '%s %j gives at port %i the columns %s, and so does its twin',
  (algorithm, params, port, names, isExact) => {
    const trail = trailBehind(algorithm, params, port)!
    const found = columnsAfter(trail, dataset)
    expect([found.columns.map(({ name }) => name).join(' '), found.isExact]).toEqual([names, isExact])
    const steps = trail.steps.map((step) => ({ ...step, algoName: step.algoName.replace('_local_', '_dc_') }))
    expect(columnsAfter({ ...trail, steps }, dataset)).toEqual(found)
  },
)

test('a circle and a report lead to no columns', () => {
  expect(trailBehind('split_data', {}, 0, 'step')).toBeNull()
  expect(trailBehind('kmeans', {}, 2)).toBeNull()
})
