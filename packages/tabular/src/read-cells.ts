import { createReadStream } from 'node:fs'
import { notationsOf, numberReader, type CellReader } from './cells/notation.ts'
import { readRecords } from './csv/records.ts'
import { decoders } from './decoding/decoder.ts'
import type { ReadTable } from './read-table.ts'

type Rows = readonly (readonly unknown[])[]

export interface TableCells {
  readonly columns: readonly string[]
  /** The cells of a text file stay text, so that codes keep their digits. */
  readonly batches: AsyncIterable<Rows> | Iterable<Rows>
  /** Reads the numbers of a column. Where the model `hasAmounts`, it leaves those that the file does not settle. */
  readonly numberReaderAt?: (position: number) => (text: string, hasAmounts: boolean) => string | null
}

const pageRows = 50_000
/** Callers handle a batch without a pause, so it must be short. */
const batchRows = 1_000

/** Reads the rows of an upload that is not going to be stored as a data set. */
export async function readCells({
  file,
  format,
  columns,
  reading,
  rows: total,
}: ReadTable): Promise<TableCells> {
  if (format === 'csv' && reading !== null) {
    const read = numberReader(reading)
    const readAny: CellReader = (text) => {
      const plain = read(text)
      const [only, other] = plain === null ? notationsOf([text]) : []
      return only === undefined || other !== undefined ? plain : numberReader(only)(text)
    }
    return {
      columns: columns.map(({ name }) => name),
      batches: readPlainCsv(file.path, reading.delimiter),
      numberReaderAt: (position) => {
        const { name = '', type } = columns[position] ?? {}
        const isSettled = reading.thousands !== null || reading.declared.includes(name)
        return (text, hasAmounts) =>
          hasAmounts && !isSettled ? null : type === 'string' ? readAny(text) : text
      },
    }
  }
  const readPage = (offset: number) =>
    decoders.views.run('readRows', { files: [file.path], total, offset, limit: pageRows })
  let page = await readPage(0)
  async function* readBatches(): AsyncGenerator<Rows> {
    for (;;) {
      for (let at = 0; at < page.rows.length; at += batchRows) yield page.rows.slice(at, at + batchRows)
      if (page.next_offset === null) return
      page = await readPage(page.next_offset)
    }
  }
  return { columns: page.columns, batches: readBatches() }
}

async function* readPlainCsv(path: string, delimiter: string): AsyncGenerator<Rows> {
  let headerRows = 1
  for await (const records of readRecords(createReadStream(path), {
    delimiter,
    quote: '"',
    skipRows: 0,
    header: true,
  })) {
    yield records.slice(headerRows).map(({ cells }) => cells)
    if (records.length > 0) headerRows = 0
  }
}
