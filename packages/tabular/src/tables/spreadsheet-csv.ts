/**
 * A CSV file of an operator, for people who open it in a spreadsheet: text stays text.
 *
 * Spreadsheets take a cell for a formula when it begins with = + - @ (also full-width), a tab or a line end, quoted or not,
 * and run it; and they read `00501` as 501 and `1-2` as a day. Such text gets an apostrophe in front, as OWASP's page on CSV
 * injection advises. Arrow writes text in quotes and everything else without, so numbers stay numbers. The mark at the
 * beginning tells Excel that the file is UTF-8.
 */

const byteOrderMark = '\uFEFF'

/** What spreadsheets run. */
const formula = /^[=+\-@\t\r\n＝＋－＠]/
/** What they turn into a number, a date, a time or a truth value. Nothing longer is one. */
const month = '(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*'
const marks = String.raw`[\d.,:;/%\s()$€£¥-]*`
const value = new RegExp(
  [
    String.raw`^${marks}\d${marks}(?:e[+-]?\d+)?\s*(?:[ap]m?)?$`,
    String.raw`^\s*${month}[\s.,-]*\d[\d\s,]*$`,
    String.raw`^\s*\d+[\s.-]*${month}[\s.,-]*\d*\s*$`,
    String.raw`^\s*(?:true|false)\s*$`,
  ].join('|'),
  'i',
)
const longestValue = 40
/** Spreadsheets keep 15 digits, and would round a longer id. */
const longInteger = /(?<![^,\n])-?\d{16,}(?=[,\r\n])/g

export const isChangedBySpreadsheets = (text: string): boolean =>
  formula.test(text) || (text.length <= longestValue && value.test(text))

/** @param content CSV as Arrow writes it: quotes around each text, and around nothing else */
export async function* forSpreadsheets(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
  const encoder = new TextEncoder()
  yield encoder.encode(byteOrderMark)
  let rest = ''
  for await (const chunk of content) {
    const { done, open } = markTexts(rest + decoder.decode(chunk, { stream: true }))
    rest = open
    if (done !== '') yield encoder.encode(done)
  }
  // The end closes the last quote.
  const { done, open } = markTexts(`${rest}\n`)
  yield encoder.encode((done + open).slice(0, -1))
}

/** The cells up to the last one that may go on in the next part. */
function markTexts(csv: string): { readonly done: string; readonly open: string } {
  const done: string[] = []
  let at = 0
  for (;;) {
    const start = csv.indexOf('"', at)
    const plainEnd = start < 0 ? Math.max(at, csv.lastIndexOf(',') + 1, csv.lastIndexOf('\n') + 1) : start
    done.push(csv.slice(at, plainEnd).replaceAll(longInteger, "'$&"))
    if (start < 0) return { done: done.join(''), open: csv.slice(plainEnd) }
    const end = closingQuote(csv, start + 1)
    if (end < 0) return { done: done.join(''), open: csv.slice(start) }
    const text = csv.slice(start + 1, end)
    done.push(isChangedBySpreadsheets(text) ? `"'${text}"` : `"${text}"`)
    at = end + 1
  }
}

/** -1 when the next part may hold it, or the second of a doubled quote. */
function closingQuote(csv: string, from: number): number {
  for (let at = csv.indexOf('"', from); at >= 0 && at + 1 < csv.length; at = csv.indexOf('"', at + 2))
    if (csv[at + 1] !== '"') return at
  return -1
}
