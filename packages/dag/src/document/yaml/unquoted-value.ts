/** A key or a dash, then a plain value up to a comment. */
const valueOfLine = /^(\s*(?:- +)*(?:[^\s:#'"[{][^:#'"[{]*: +)?)([^\s'"[{|>#].*?)(?:\s+#.*|\s*)$/
const longestValue = 200

/**
 * The value that a syntax error is about, where all that it lacks is quotes: cron expressions (`* * * * *`), `@daily`,
 * and texts with a colon in them. Null: the error is another one.
 */
export function unquotedValueAt(
  source: string,
  offset: number,
): { readonly value: string; readonly at: number; readonly reason: string } | null {
  const start = source.lastIndexOf('\n', offset - 1) + 1
  const end = source.indexOf('\n', offset)
  const line = source.slice(start, end < 0 ? undefined : end)
  if (line.length > longestValue) return null
  const [, before = '', value = ''] = valueOfLine.exec(line) ?? []
  const at = start + before.length
  const [first = ''] = value
  // Without a key or a dash before it, the line is not one with a value.
  if (before.trim() === '' || value === '') return null
  if ('*@%`'.includes(first)) return { value, at, reason: `a value must not begin with ${first}` }
  return value.includes(': ')
    ? { value, at, reason: 'a value must not contain a colon followed by a space' }
    : null
}
