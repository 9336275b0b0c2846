/** JSON lines or a JSON array as records. The file is read twice, because its last line may bring a new column. */
import { isMapping } from '@celeriac/core'
import { bare, formOf } from '../cells/cell-form.ts'
import type { CsvRecord } from '../csv/record-splitter.ts'
import { textPieces } from '../csv/records.ts'
import { maxColumns, maxHeaderBytes } from '../problems/limits.ts'
import { datasetMalformed, fileMalformed } from '../problems/line-problem.ts'
import { shownName } from '../problems/shown-name.ts'
import { splitArray, type JsonText } from './json-array.ts'
import type { Bytes } from './spool.ts'

/** A line is parsed in one go, while nothing else of the process runs. */
const longestLine = 1_048_576
const maxDepth = 20

/** Numbers pass through `JSON.parse` as text behind a NUL, since it would round long ids and refuse Python's NaN. */
const numberMark = '\0'
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"?|(-?(?:\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|Infinity)|NaN)/gs

export interface JsonTable {
  readonly file: Bytes
  readonly isArray: boolean
  readonly names: readonly string[]
  /** For each column whose strings all look like numbers or booleans, the first of them. */
  readonly lookalikes: ReadonlyMap<string, JsonText>
}

const fault = (line: number, message: string) =>
  datasetMalformed([
    { line, message, fix: 'JSON lines have one object on each line, and a JSON array one for each row' },
  ])

const textsOf = ({ file, isArray }: Pick<JsonTable, 'file' | 'isArray'>) =>
  isArray ? splitArray(textPieces(file.chunks()), longestLine) : linesOf(file)

/** The header comes first, as line 0. Nested objects become columns such as `address.city`; lists stay JSON text. */
export async function* jsonRecords(table: JsonTable, decimal: string): AsyncGenerator<Iterable<CsvRecord>> {
  const { names } = table
  // An empty margin keeps a null in the only column apart from an empty string.
  const margin = names.length === 1 ? [''] : []
  yield [{ cells: [...names, ...margin], quoted: [], line: 0 }]
  let written = 0
  function* records(texts: readonly JsonText[]): Generator<CsvRecord> {
    for (const text of texts) {
      const fields = fieldsOf(text)
      if (fields === null) continue
      // Empty records keep each row on its line, for messages. Items that share a line count as one line each.
      while (++written < text.line) yield { cells: [], quoted: [], line: written }
      const values = names.map((name) => fields.get(name))
      const cells = [...values.map((value) => cellOf(value, decimal)), ...margin]
      yield { cells, quoted: values.map(isString), line: text.line }
    }
  }
  for await (const texts of textsOf(table)) yield records(texts)
}

const isString = (value: unknown): value is string =>
  typeof value === 'string' && !value.startsWith(numberMark)

export async function surveyJson(
  file: Bytes,
  isArray: boolean,
  nullTokens: readonly string[],
): Promise<JsonTable> {
  const [names, withText, lookalikes] = [new Set<string>(), new Set<string>(), new Map<string, JsonText>()]
  let length = 0
  for await (const texts of textsOf({ file, isArray }))
    for (const item of texts)
      for (const [name, value] of fieldsOf(item) ?? []) {
        if (isString(value) && !withText.has(name) && !nullTokens.includes(bare(value))) {
          if (!['integer', 'long', 'number', 'boolean'].includes(formOf(bare(value)))) withText.add(name)
          else if (!lookalikes.has(name)) lookalikes.set(name, { text: value.slice(0, 80), line: item.line })
        }
        if (names.has(name)) continue
        length += name.length
        if (names.add(name).size > maxColumns || length > maxHeaderBytes)
          throw fault(
            item.line,
            `the objects have more than ${maxColumns} keys, or ${maxHeaderBytes} bytes of them`,
          )
      }
  if (isArray && names.size === 0) throw fileMalformed('the JSON array is empty, so it has no columns')
  for (const name of withText) lookalikes.delete(name)
  return { file, isArray, names: [...names], lookalikes }
}

async function* linesOf(file: Bytes): AsyncGenerator<JsonText[]> {
  let rest = ''
  let line = 1
  for await (const piece of textPieces(file.chunks())) {
    // A carriage return at the end of a piece may be the first half of a line break.
    const texts = (rest + piece).split(/\n|\r(?=[^\n])/)
    if ((texts[0] ?? '').length > longestLine)
      throw fault(line, `the line is longer than ${longestLine} characters`)
    rest = texts.pop() ?? ''
    yield texts.map((text) => ({ text, line: line++ }))
  }
  if (rest !== '') yield [{ text: rest, line }]
}

/** Null for an empty line. */
function fieldsOf({ text, line }: JsonText): Map<string, unknown> | null {
  if (text.trim() === '') return null
  if (text.replaceAll('\\\\', '').includes('\\u0000')) throw fault(line, 'a string contains a NUL character')
  const fields = new Map<string, unknown>()
  const flatten = (object: object, prefix: string, depth: number): void => {
    if (depth > maxDepth || prefix.length > 1_000) throw fault(line, 'the objects are nested too deeply')
    for (const [key, value] of Object.entries(object) as [string, unknown][]) {
      const name = prefix + key
      if (isMapping(value)) flatten(value, `${name}.`, depth + 1)
      else if (fields.has(name)) throw fault(line, `two values belong to the column ${shownName(name)}`)
      else
        fields.set(
          name,
          Array.isArray(value) ? JSON.stringify(value).replaceAll(/"\\u0000([^"]*)"/g, '$1') : value,
        )
    }
  }
  try {
    const value: unknown = JSON.parse(
      text.replaceAll(stringOrNumber, (token, number?: string) =>
        number === undefined ? token : `"\\u0000${number}"`,
      ),
    )
    if (isMapping(value)) {
      flatten(value, '', 1)
      return fields
    }
  } catch (error) {
    if (error instanceof RangeError) throw fault(line, 'the lists are nested too deeply')
    if (!(error instanceof SyntaxError)) throw error
  }
  throw fault(line, `${shownName(text)} is not a JSON object`)
}

function cellOf(value: unknown, decimal: string): string {
  if (typeof value === 'boolean') return String(value)
  if (typeof value !== 'string' || value === `${numberMark}NaN`) return ''
  return value.startsWith(numberMark) ? value.slice(1).replace('.', decimal) : value
}
