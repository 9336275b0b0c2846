const score = 'predict_probability'

/** Starts a scored table at its scores. Of two labels, the column that repeats the score in all shown rows is left out. */
export function putScoresFirst<Column extends { readonly name: string }>(
  columns: readonly Column[],
  rows: readonly (readonly unknown[])[],
): readonly Column[] {
  const scoreAt = columns.findIndex(({ name }) => name === score)
  if (scoreAt < 0 && !columns.some(({ name }) => name === 'predict_result')) return columns
  const first = columns.findIndex(({ name }) => /^(predict_(result|probability)|cluster)$/.test(name))
  const labels = columns.filter(({ name }) => name.startsWith(`${score}_`))
  const repeated = labels.find((label) => {
    const at = columns.indexOf(label)
    return labels.length === 2 && rows.every((cells) => cells[at] === cells[scoreAt])
  })
  return [...columns.slice(first), ...columns.slice(0, first)].filter((column) => column !== repeated)
}
