/** The first line of a CSV file as the server reads it, so that columns can be renamed before the upload. */

/** The one of , ; tab | that stands most often outside of quotes; a comma when none does. */
export function delimiterOf(line: string): string {
  const bare = line.replaceAll(/"[^"]*"/g, '')
  return [',', ';', '\t', '|'].reduce((best, mark) =>
    bare.split(mark).length > bare.split(best).length ? mark : best,
  )
}

/** Cells of one record; quoted ones may hold delimiters and doubled quotes. */
export function cellsOf(record: string, delimiter: string): string[] {
  const cells: string[] = []
  let cell = ''
  let isQuoted = false
  for (let index = 0; index < record.length; index++) {
    const char = record.charAt(index)
    if (isQuoted && char === '"' && record.charAt(index + 1) === '"') {
      cell += char
      index++
    } else if (char === '"' && (isQuoted || cell === '')) isQuoted = !isQuoted
    else if (char === delimiter && !isQuoted) {
      cells.push(cell)
      cell = ''
    } else cell += char
  }
  return [...cells, cell]
}

/** Records of a text: line breaks inside of quotes do not end one. */
export function recordsOf(text: string): string[] {
  const records: string[] = []
  let begin = 0
  let isQuoted = false
  for (let index = 0; index < text.length; index++) {
    const char = text.charAt(index)
    if (char === '"') isQuoted = !isQuoted
    else if (!isQuoted && (char === '\n' || char === '\r')) {
      records.push(text.slice(begin, index))
      if (char === '\r' && text.charAt(index + 1) === '\n') index++
      begin = index + 1
    }
  }
  if (begin < text.length) records.push(text.slice(begin))
  return records
}

/** How much of a file is looked at: no header that people rename by hand is longer. */
const headBytes = 65_536

/** Names of the columns; none where the file is no CSV, or its first line is too long. */
export async function readCsvHeader(file: Blob & { readonly name?: string }): Promise<string[]> {
  const head = (await file.slice(0, headBytes).text()).replace(/^\uFEFF/, '')
  if (/^(PAR1|\{)/.test(head) || head.includes('\0') || !/[\r\n]/.test(head)) return []
  const [first = ''] = recordsOf(head)
  // In another encoding than UTF-8 the names would not be those that the server reads.
  if (first.includes('\uFFFD')) return []
  return cellsOf(first, delimiterOf(first))
}
