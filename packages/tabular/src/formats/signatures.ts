/** What a file is, by its first bytes: names and media types are wrong too often. */
import { datasetMalformed } from '../problems/line-problem.ts'

export const signatureBytes = 512

const signatures = [
  ['gzip', /^1f8b/],
  ['zip', /^504b0(?:304|506)/],
  // The header of a CSV file may begin with PAR1 too, but goes on with text.
  ['parquet', /^5041523115/],
] as const

const unreadable = [
  ['an Excel 97 workbook (.xls), or a workbook with a password', /^d0cf11e0/],
  ['a bzip2 archive', /^425a68..314159/],
  ['an xz archive', /^fd377a585a00/],
  ['a Zstandard archive', /^28b52ffd/],
  ['a 7z archive', /^377abcaf271c/],
  ['a RAR archive', /^526172211a07/],
  ['a tar archive', /^.{514}7573746172(?:00|202000)/],
  ['a PDF document', /^255044462d/],
  ['an Arrow or Feather file', /^4152524f573100/],
  ['an SQLite database', /^53514c69746520666f726d6174203300/],
  ['a Python pickle', /^800[2-5]/],
  ['UTF-32 text', /^(?:fffe0000|0000feff)/],
] as const

export const hexOf = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')

export const notReadable = (what: string) =>
  datasetMalformed([
    {
      line: null,
      message: `the file is ${what}`,
      fix: 'save it as CSV, TSV, xlsx, JSON or Parquet, which may be packed once with gzip or zip',
    },
  ])

/** Throws VALIDATION_DATASET_MALFORMED for a format that is known and not read. */
export function kindOf(head: Uint8Array): 'gzip' | 'zip' | 'parquet' | 'text' {
  const hex = hexOf(head)
  const known = signatures.find(([, pattern]) => pattern.test(hex))
  if (known !== undefined) return known[0]
  const other = unreadable.find(([, pattern]) => pattern.test(hex))
  if (other !== undefined) throw notReadable(other[0])
  return 'text'
}

/** As {@link kindOf}, for UTF-8 text. */
export function kindOfText(head: Uint8Array): 'csv' | 'jsonl' | 'array' {
  const text = new TextDecoder().decode(head).trimStart()
  if (/^\[\s*(?:[{[]|\]\s*$)/.test(text)) return 'array'
  if (/^<(?:\?xml|!doctype|html|table)\b/i.test(text)) throw notReadable('HTML or XML')
  if (text.startsWith('version https://git-lfs')) throw notReadable('a Git LFS pointer, not the data')
  return /^\{\s*["}]/.test(text) ? 'jsonl' : 'csv'
}
