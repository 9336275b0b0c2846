const words = (text: string): readonly string[] => text.trim().split(/\s+/)

export const expressionKeywords = words(`
  AND OR NOT IN IS NULL BETWEEN LIKE ILIKE CASE WHEN THEN ELSE END CAST TRY_CAST AS TRUE FALSE INTERVAL
  INTEGER BIGINT DOUBLE VARCHAR BOOLEAN DATE TIMESTAMP`)

export const queryKeywords = [
  ...words('SELECT DISTINCT FROM WHERE HAVING LIMIT OFFSET WITH JOIN ON USING UNION EXCEPT INTERSECT EXISTS'),
  ...words('ASC DESC OVER FILTER QUALIFY EXCLUDE'),
  'GROUP BY',
  'ORDER BY',
  'PARTITION BY',
  'LEFT JOIN',
  'FULL JOIN',
  'CROSS JOIN',
  'UNION ALL',
  ...expressionKeywords,
]

/** The functions that `sql/expression.py` allows. A test compares the two lists. */
export const expressionFunctions = words(`
  abs sign round floor ceil trunc sqrt pow power exp ln log2 log10 sin cos tan asin acos atan atan2 radians pi least greatest
  length lower upper trim ltrim rtrim left right substr substring replace concat concat_ws contains starts_with ends_with
  strpos split_part regexp_matches regexp_full_match regexp_extract regexp_replace
  year quarter month week day isodow dayofyear hour minute second epoch date_part date_diff date_trunc last_day make_date
  strftime strptime try_strptime if coalesce ifnull nullif try`)

export const duckdbFunctions = [
  ...words(
    'count sum avg min max median mode stddev quantile_cont corr any_value arg_min arg_max string_agg',
  ),
  ...words('row_number rank dense_rank ntile lag lead first_value last_value'),
  ...expressionFunctions,
]

/** The keywords that DuckDB does not accept as the name of a column. */
const reserved = new Set(
  words(`
  all analyse analyze and anti any array as asc asof asymmetric at authorization binary both by case cast check collate
  collation column concurrently constraint create cross default deferrable desc describe distinct do else end except false
  fetch for foreign freeze from full glob group having ilike in initially inner intersect into is isnull join lambda lateral
  leading left like limit natural not notnull null offset on only or order outer overlaps pivot pivot_longer pivot_wider
  placing positional primary qualify references returning right select semi show similar some summarize symmetric table
  tablesample then to trailing true union unique unpack unpivot using variadic verbose when where window with`),
)

/** Puts a name in double quotes if SQL would misread it without them. */
export const quoteName = (name: string): string =>
  /^[\p{L}_][\p{L}\p{N}_]*$/u.test(name) && !reserved.has(name.toLowerCase())
    ? name
    : `"${name.replaceAll('"', '""')}"`
