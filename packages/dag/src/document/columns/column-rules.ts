/** What the built-in algorithms do to the columns of a table, as far as their parameters tell before a run. */
import type { JsonValue } from '@celeriac/core'
import {
  entriesIn,
  joined,
  made,
  namesIn,
  picked,
  without,
  type ColumnRule,
  type Columns,
} from './port-columns.ts'
import { preparationRules } from './preparation-rules.ts'

export type { ColumnRule, PortColumn, PortColumns } from './port-columns.ts'

function renamed(columns: Columns, rename: JsonValue | undefined): Columns {
  const names = entriesIn(rename)
  return columns.map((column) => {
    const name = names.get(column.name)
    return typeof name === 'string' ? { ...column, name } : column
  })
}

const read: ColumnRule = (before, { rename, columns, header, delimiter }) => ({
  columns: picked(renamed(before, rename), namesIn(columns)),
  isExact: header !== false && typeof delimiter !== 'string',
})

/** The pattern is Python's and a user's, so it is not run here: any column may match it. */
const select: ColumnRule = (before, { include, exclude, regex, rename, order }) => {
  const isExact = typeof regex !== 'string'
  const kept = renamed(without(picked(before, isExact ? namesIn(include) : null), exclude), rename)
  return { columns: joined(picked(kept, namesIn(order)), kept), isExact }
}

/** The probability columns depend on the model, and `keep_cols` may name a column that its preparation makes. */
const predict: ColumnRule = (before, { keep_cols: kept, result_col: result, score_col: score }) => ({
  columns: joined(
    namesIn(kept)?.map(made) ?? [],
    picked(before, namesIn(kept)),
    [result, score].filter((name) => typeof name === 'string').map(made),
  ),
  isExact: false,
})

/** Without `columns` the operator chooses them by their types. */
const transform: ColumnRule = (
  before,
  { columns, exclude, y_col: label, keep_original: keepsOriginal, suffix },
) => {
  const names = namesIn(columns)
  const ending = keepsOriginal === true && typeof suffix === 'string' ? suffix : ''
  const written = without(picked(without(before, [label ?? null]), names), exclude).map(({ name }) =>
    made(name + ending),
  )
  return { columns: joined(before, written), isExact: ending === '' || names !== null }
}

const fill: ColumnRule = (before, params) => ({
  ...transform(before, params),
  isExact: params['indicator'] !== true,
})

/** Without a label, the edges name the columns. */
const binning: ColumnRule = (before, params) => {
  const names = [...entriesIn(params['edges']).keys()]
  const isByEdges = typeof params['y_col'] !== 'string' && names.length > 0
  return transform(before, isByEdges ? { ...params, columns: names, exclude: null } : params)
}

/** A label of more than two classes gives a column for each, unless one of them is named. */
const targetEncode: ColumnRule = (before, params) => {
  const { columns, isExact } = transform(before, params)
  return { columns, isExact: isExact && (params['task'] === 'regression' || params['pre_value'] !== null) }
}

const adding =
  (...names: readonly string[]): ColumnRule =>
  (before) => ({ columns: joined(before, names.map(made)), isExact: true })

const guess: ColumnRule = (columns) => ({ columns, isExact: false })

const rules = new Map<string, ColumnRule>([
  ['read_file', read],
  ['select_columns', select],
  ['fill_missing', fill],
  ['standardize', transform],
  ['label_encode', transform],
  ['model_predict', predict],
  ['model_batch_predict', predict],
  ['kmeans', adding('cluster')],
  ['dbscan', adding('cluster')],
  ['isolation_forest', adding('anomaly', 'anomaly_score')],
  ['scale', transform],
  ['binning', binning],
  ['target_encode', targetEncode],
  ...Object.entries(preparationRules),
])

/** `algo_dc_X` writes the same columns as `algo_local_X`. An algorithm with `keeps_columns` needs no rule. */
export const columnRuleOf = (algoName: string): ColumnRule =>
  rules.get(algoName.replace(/^algo_(local|dc)_/, '')) ?? guess
