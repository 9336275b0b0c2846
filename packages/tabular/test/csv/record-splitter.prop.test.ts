import { CsvError, parse } from 'csv-parse/sync'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { CsvFault } from '../../src/csv/csv-problems.ts'
import { RecordSplitter } from '../../src/csv/record-splitter.ts'

function split(text: string, size: number): unknown {
  const records: (readonly string[])[] = []
  const splitter = new RecordSplitter(
    { delimiter: ',', quote: '"', skipRows: 0, header: true },
    ({ cells, bareQuoteAt }) => {
      if (bareQuoteAt !== undefined)
        throw new CsvFault({ line: null, message: 'strict CSV has no bare quotes' })
      records.push(cells)
    },
  )
  for (let at = 0; at < text.length; at += size) splitter.write(text.slice(at, at + size))
  splitter.end()
  return records
}

function outcome(read: () => unknown): unknown {
  try {
    return read()
  } catch (error) {
    if (error instanceof CsvError || error instanceof CsvFault) return 'refused'
    throw error
  }
}

test('any text, cut anywhere, gives the records of csv-parse or is refused by it and flagged by us', () => {
  const unit = fc.constantFrom('a', '名', ' ', '\t', ',', ',', '\n', '\r', '\r\n', '"', '""', ',"x,\r\n""y",')
  const options = { record_delimiter: ['\r\n', '\n', '\r'], relax_column_count: true, skip_empty_lines: true }
  fc.assert(
    fc.property(fc.string({ unit }), fc.integer({ min: 1, max: 20 }), (text, size) => {
      expect(outcome(() => split(text, size))).toEqual(outcome(() => parse(text, options)))
    }),
    { seed: 1, numRuns: 2_000 },
  )
})
