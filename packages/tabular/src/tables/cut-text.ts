/** Shortens text to `maxLength` UTF-16 units plus an ellipsis, without splitting a surrogate pair. */
export const cutText = (text: string, maxLength: number): string =>
  text.length <= maxLength ? text : `${text.slice(0, maxLength).replace(/[\uD800-\uDBFF]$/, '')}…`

/** The leading rows whose JSON fits `maxCharacters`. The first row is always kept, so that paging makes progress. */
export function rowsWithin<Row>(rows: readonly Row[], maxCharacters: number): Row[] {
  let characters = 0
  const over = rows.findIndex((row) => (characters += JSON.stringify(row).length) > maxCharacters)
  return rows.slice(0, over === -1 ? rows.length : Math.max(1, over))
}
