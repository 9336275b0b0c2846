/** Converts one sheet of a workbook to CSV. A decoder process runs this, because shared strings are held in memory. */
import { guard } from '@celeriac/artifacts'
import type { ReadingDoubt } from '@celeriac/core'
import { writeFile } from 'node:fs/promises'
import { writeRecords } from '../csv/records.ts'
import { fileDoubt, fileMalformed } from '../problems/line-problem.ts'
import { shownName, shownNames } from '../problems/shown-name.ts'
import { openZip } from './archives.ts'
import { sheetRecords } from './sheet-records.ts'
import { requireRoom, type Room } from './staging.ts'
import { readWorkbook, sheetOf } from './workbook.ts'

export interface WorkbookJob {
  readonly path: string
  /** Where to write the CSV text. */
  readonly target: string
  readonly room: Room
  readonly sheet: string | undefined
  readonly decimal: string
}

/** Throws VALIDATION_*, STORE_FULL and STORE_UNAVAILABLE. */
export async function convertWorkbook(job: WorkbookJob): Promise<{ sheet: string; doubts: ReadingDoubt[] }> {
  const zip = await openZip(job.path, job.room)
  try {
    const workbook = await readWorkbook(zip)
    const { name, part } = sheetOf(workbook, job.sheet)
    const errors = { count: 0, first: '' }
    const onErrorCell = (address: string): void => {
      if (errors.count++ === 0) errors.first = address.slice(0, 12)
    }
    const records = sheetRecords(zip.read(part), workbook, { decimal: job.decimal, onErrorCell })
    let bytes = 0
    for await (const chunk of writeRecords(records, ',')) {
      requireRoom((bytes += chunk.length), job.room)
      await guard(() => writeFile(job.target, chunk, { flag: 'a' }))
    }
    const others = workbook.sheets
      .filter((sheet) => sheet.isVisible && sheet.name !== name)
      .map((sheet) => sheet.name)
    if (bytes === 0)
      throw fileMalformed(
        `the sheet ${shownName(name)} is empty`,
        others.length > 0 ? `the option sheet takes one of ${shownNames(others)}` : undefined,
      )
    const doubts: ReadingDoubt[] = []
    if (job.sheet === undefined && others.length > 0)
      doubts.push(
        fileDoubt(
          'other_sheets',
          name,
          `only the sheet ${shownName(name)} was read`,
          ...others.slice(0, 10).map((sheet) => ({ sheet })),
        ),
      )
    if (errors.count > 0)
      doubts.push(
        fileDoubt(
          'error_cells',
          errors.first,
          `errors and formulas without a result were read as missing: ${errors.count}, the first in ${errors.first}`,
        ),
      )
    return { sheet: name, doubts }
  } finally {
    zip.close()
  }
}
