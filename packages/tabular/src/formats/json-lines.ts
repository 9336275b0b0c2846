/** JSON lines as records. The file is read twice, because its last line may bring a new column. */
import type { CsvRecord } from '../csv/record-splitter.ts'
import { textPieces } from '../csv/records.ts'
import { maxColumns, maxHeaderBytes } from '../problems/limits.ts'
import { datasetMalformed } from '../problems/line-problem.ts'
import { shownName } from '../problems/shown-name.ts'
import type { Bytes } from './spool.ts'

/** A line is parsed in one go, while nothing else of the process runs. */
const longestLine = 1_048_576
const maxDepth = 20

/** Numbers pass through `JSON.parse` as text behind a NUL, since it would round long ids and refuse Python's NaN. */
const numberMark = '\0'
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"?|(-?(?:\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|Infinity)|NaN)/gs

interface Line {
  readonly text: string
  readonly line: number
}

const fault = (line: number, message: string) =>
  datasetMalformed([{ line, message, fix: 'JSON lines have one object on each line' }])

/** The header comes first, as line 0. Nested objects become columns such as `address.city`; lists stay JSON text. */
export async function* jsonRecords(file: Bytes, decimal: string): AsyncGenerator<Iterable<CsvRecord>> {
  const names = await namesOf(file)
  yield [{ cells: names, quoted: [], line: 0 }]
  function* records(lines: readonly Line[]): Generator<CsvRecord> {
    for (const line of lines) {
      const fields = fieldsOf(line)
      const values = fields === null ? [] : names.map((name) => fields.get(name))
      const quoted = values.map((value) => typeof value === 'string' && !value.startsWith(numberMark))
      yield { cells: values.map((value) => cellOf(value, decimal)), quoted, line: line.line }
    }
  }
  for await (const lines of linesOf(file)) yield records(lines)
}

async function namesOf(file: Bytes): Promise<string[]> {
  const names = new Set<string>()
  let length = 0
  for await (const lines of linesOf(file))
    for (const line of lines)
      for (const name of fieldsOf(line)?.keys() ?? []) {
        if (names.has(name)) continue
        length += name.length
        if (names.add(name).size > maxColumns || length > maxHeaderBytes)
          throw fault(
            line.line,
            `the objects have more than ${maxColumns} keys, or ${maxHeaderBytes} bytes of them`,
          )
      }
  return [...names]
}

async function* linesOf(file: Bytes): AsyncGenerator<Line[]> {
  let rest = ''
  let line = 1
  for await (const piece of textPieces(file.chunks())) {
    const texts = piece.split('\n')
    texts[0] = rest + (texts[0] ?? '')
    if (texts[0].length > longestLine) throw fault(line, `the line is longer than ${longestLine} characters`)
    rest = texts.pop() ?? ''
    yield texts.map((text) => ({ text, line: line++ }))
  }
  if (rest !== '') yield [{ text: rest, line }]
}

const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Null for an empty line. */
function fieldsOf({ text, line }: Line): Map<string, unknown> | null {
  if (text.trim() === '') return null
  if (text.replaceAll('\\\\', '').includes('\\u0000')) throw fault(line, 'a string contains a NUL character')
  const fields = new Map<string, unknown>()
  const flatten = (object: object, prefix: string, depth: number): void => {
    if (depth > maxDepth || prefix.length > 1_000) throw fault(line, 'the objects are nested too deeply')
    for (const [key, value] of Object.entries(object) as [string, unknown][]) {
      const name = prefix + key
      if (isObject(value)) flatten(value, `${name}.`, depth + 1)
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
    if (isObject(value)) {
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
