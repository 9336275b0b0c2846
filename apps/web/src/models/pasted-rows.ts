import { splitText } from '@celeriac/tabular/browser'
import { readCell, type Cell, type CellFault, type Input } from './signature.ts'

export interface PastedFault {
  /** Line of the text, from 1. */
  readonly line: number
  readonly column: string
  readonly kind: CellFault
  readonly text: string
}

export interface PastedRows {
  /** In the order of the model's inputs. */
  readonly rows: readonly (readonly Cell[])[]
  readonly faults: readonly PastedFault[]
  /** Inputs for which the first line has no column. */
  readonly missing: readonly string[]
  /** Whether the first line has names, so that columns may stand in any order. */
  readonly hasHeader: boolean
}

const plain = (name: string): string => name.trim().toLowerCase()

/**
 * Rows as they are copied from a spreadsheet (tabs) or a CSV file. The first line may name the columns; without
 * names they stand in the order of the inputs.
 */
export function readPastedRows(text: string, inputs: readonly Input[]): PastedRows {
  const records = splitText(text)
  const [first, ...others] = records
  if (first === undefined) return { rows: [], faults: [], missing: [], hasHeader: false }
  const names = first.cells.map(plain)
  const hasHeader = inputs.some(({ name }) => names.includes(plain(name)))
  const places = inputs.map(({ name }, index) => (hasHeader ? names.indexOf(plain(name)) : index))
  const faults: PastedFault[] = []
  const rows = (hasHeader ? others : records).map(({ cells, line }) => {
    return inputs.map((input, index) => {
      const given = cells[places[index] ?? -1] ?? ''
      const read = readCell(given, input)
      if ('cell' in read) return read.cell
      faults.push({ line, column: input.name, kind: read.fault, text: given })
      return null
    })
  })
  const missing = hasHeader ? inputs.filter((_, index) => places[index] === -1).map(({ name }) => name) : []
  return { rows, faults: faults.filter(({ column }) => !missing.includes(column)), missing, hasHeader }
}
