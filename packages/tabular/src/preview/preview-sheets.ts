/** Reads the top left corner of each sheet of a workbook. A decoder process runs this, as it does the conversion. */
import type { WorkbookPreviewView } from '@celeriac/contracts'
import type { CsvRecord } from '../csv/record-splitter.ts'
import { openZip } from '../formats/archives.ts'
import { sheetRecords } from '../formats/sheet-records.ts'
import type { Room } from '../formats/staging.ts'
import { readWorkbook } from '../formats/workbook.ts'
import { cutText } from '../tables/cut-text.ts'

const most = { sheets: 200, rows: 6, columns: 30, characters: 60 }

export async function previewSheets(path: string, room: Room): Promise<WorkbookPreviewView['sheets']> {
  const zip = await openZip(path, room)
  try {
    const workbook = await readWorkbook(zip)
    const sheets = []
    for (const { name, part, isVisible } of workbook.sheets.slice(0, most.sheets)) {
      const records = sheetRecords(zip.read(part), workbook, { decimal: '.', onErrorCell: () => undefined })
      sheets.push({ name, is_visible: isVisible, rows: await readCorner(records) })
    }
    return sheets
  } finally {
    zip.close()
  }
}

async function readCorner(batches: AsyncIterable<Iterable<CsvRecord>>): Promise<string[][]> {
  const rows: string[][] = []
  for await (const batch of batches)
    for (const { cells } of batch) {
      if (cells.length > 0)
        rows.push(cells.slice(0, most.columns).map((cell) => cutText(cell, most.characters)))
      if (rows.length === most.rows) return rows
    }
  return rows
}
