import type { ReadingDoubt } from '@celeriac/core'
import { fileDoubt } from '../problems/line-problem.ts'
import { shownName, shownNames } from '../problems/shown-name.ts'
import type { Layout } from './find-layout.ts'
import type { TableRows } from './table-rows.ts'

/** Doubts about an irregular header, and about quotes that were read as text. */
export function layoutDoubts(
  { headerLine, renamed, secondHeader }: Layout,
  bareQuote: TableRows['bareQuote'],
): ReadingDoubt[] {
  const doubts: ReadingDoubt[] = []
  if (secondHeader !== null)
    doubts.push(
      fileDoubt(
        'second_header',
        secondHeader,
        `the row below the header was read as data, but ${shownName(secondHeader)} looks like a part of the header`,
        { header_rows: '2', ...(headerLine > 1 && { skip_rows: String(headerLine - 1) }) },
        { skip_rows: String(headerLine) },
      ),
    )
  if (renamed.length > 0) {
    const names = shownNames(renamed)
    doubts.push(
      fileDoubt('renamed_columns', names, `columns with an empty or repeated name were named ${names}`),
    )
  }
  if (bareQuote !== null) {
    const { cell, line } = bareQuote
    const message = `the quote in ${shownName(cell)} on line ${line} was read as text`
    doubts.push({ ...fileDoubt('bare_quote', shownName(cell).slice(1, -1), message), line })
  }
  return doubts
}
