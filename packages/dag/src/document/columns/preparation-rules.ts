/** The rules of the operators that make new columns or combine tables. A trail follows only their first table. */
import type { JsonObject, JsonValue } from '@celeriac/core'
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

const named = (...values: readonly (JsonValue | undefined)[]): Columns =>
  values.filter((name) => typeof name === 'string').map(made)

/** The parameter `columns`, or else those that have one of these types in the data set. */
function chosen(
  before: Columns,
  { columns, exclude }: JsonObject,
  types: readonly (string | null)[],
): string[] {
  const names = namesIn(columns)
  const found = names === null ? before.filter(({ type }) => types.includes(type)) : picked(before, names)
  return without(found, exclude).map(({ name }) => name)
}

const remaining = (before: Columns, params: JsonObject, read: readonly string[]): Columns =>
  params['keep_original'] === true ? before : without(before, read)

/** The parameters are unchecked here, and must not be able to ask for any number of columns. */
const mostParts = 11
const mostComponents = 200

const dateParts: ColumnRule = (before, params) => {
  const dates = chosen(before, params, ['date', 'datetime'])
  const parts = namesIn(params['parts'])?.slice(0, mostParts) ?? []
  const added = dates.flatMap((date) => parts.map((part) => made(`${date}_${part}`)))
  return { columns: joined(remaining(before, params, dates), added), isExact: params['columns'] !== null }
}

/** A share of the variance gives at least one component. */
const pca: ColumnRule = (before, params) => {
  const { n_components: count, prefix } = params
  const read = chosen(before, params, ['number', 'integer', 'boolean'])
  const isCounted = typeof count === 'number' && count >= 1
  const length = isCounted ? Math.min(count, before.length, mostComponents) : 1
  const added =
    typeof prefix === 'string' ? Array.from({ length }, (_, index) => made(`${prefix}${index + 1}`)) : []
  return {
    columns: joined(remaining(before, params, read), added),
    isExact: length === count && params['columns'] !== null,
  }
}

/** The new columns are named after values of the data. */
const expandText: ColumnRule = (before, params) => ({
  columns: remaining(before, params, chosen(before, params, ['string'])),
  isExact: false,
})

const derive: ColumnRule = (before, { expressions }) => ({
  columns: joined(
    before,
    [...entriesIn(expressions).values()].flatMap((each) => named(entriesIn(each).get('name'))),
  ),
  isExact: true,
})

/** For an operator whose parameter names the columns that it writes. */
const writing =
  (param: string): ColumnRule =>
  (before, params) => ({ columns: joined(before, named(...[params[param]].flat())), isExact: true })

const groupBy: ColumnRule = (before, { keys, aggregates, count_col: count }) => {
  const functions = entriesIn(aggregates)
  const added = before.flatMap(({ name }) =>
    (namesIn(functions.get(name)) ?? []).map((each) => made(`${name}_${each}`)),
  )
  return { columns: joined(picked(before, namesIn(keys) ?? []), named(count), added), isExact: true }
}

export const preparationRules: Readonly<Record<string, ColumnRule>> = {
  append: (before, { unmatched, source_col: source }) => ({
    columns: joined(before, named(source)),
    isExact: unmatched === 'error',
  }),
  cast: (before, { types }) => ({
    columns: joined(
      before,
      picked(before, [...entriesIn(types).keys()]).map(({ name }) => made(name)),
    ),
    isExact: true,
  }),
  date_parts: dateParts,
  derive,
  flag_rows: writing('name'),
  group_by: groupBy,
  join: (columns, { how }) => ({ columns, isExact: how === 'semi' || how === 'anti' }),
  one_hot: expandText,
  pca,
  pivot: (before, { keys }) => ({ columns: picked(before, namesIn(keys) ?? []), isExact: false }),
  replace_values: writing('column'),
  split_column: writing('into'),
  tfidf: expandText,
  trim_text: writing('columns'),
}
