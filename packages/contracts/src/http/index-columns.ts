/**
 * The columns that hold the row index of a file written by pandas. In a sorted file the index gives the label away.
 * An empty first header cell is read as `c0`; in a file without a header, `c0` has numbered neighbours.
 */
export function findIndexColumns(columns: readonly { readonly name: string }[]): string[] {
  const names = columns.map(({ name }) => name)
  const isFirstUnnamed = names[0] === 'c0' && !names.includes('c1')
  return names.filter(
    (name) =>
      /^(?:__index_level_\d+__|Unnamed: 0(?:\.\d+)*)$/.test(name) || (name === 'c0' && isFirstUnnamed),
  )
}
