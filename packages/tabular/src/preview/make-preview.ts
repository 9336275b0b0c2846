import type { DatasetPreviewView } from '@celeriac/contracts'
import type { DatasetRecord } from '@celeriac/core'
import { rowsWithin } from '../tables/cut-text.ts'
import { describeColumns } from './describe-columns.ts'
import { readSample } from './read-sample.ts'

const mostRows = 1_000
const mostCharacters = 4_000_000

/** Blocks for as long as the sample takes to read: up to a second for a large file. */
export async function makePreview(file: string, dataset: DatasetRecord): Promise<DatasetPreviewView> {
  const { rows, isWhole } = await readSample(file, dataset)
  return {
    sampled_rows: rows.length,
    is_whole: isWhole,
    columns: describeColumns(dataset.columns, rows),
    rows: rowsWithin(rows.slice(0, mostRows), mostCharacters).map((row) => [...row]),
  }
}
