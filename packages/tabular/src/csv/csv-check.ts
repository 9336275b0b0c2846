/**
 * Reads a CSV file while it arrives: checks it, decides how it is read, and infers its schema.
 *
 * Problems are collected, up to a limit, so that a user mends a file in one go; only what makes the rest unreadable
 * (a quote that is not closed, a broken encoding) ends the reading. A record is named by the line it starts on.
 */
import { findColumnName, type DatasetColumn, type DatasetReading, type ReadingDoubt } from '@celeriac/core'
import { formOf } from '../cells/cell-form.ts'
import { columnDoubts } from '../cells/column-doubts.ts'
import { ColumnSurvey } from '../cells/column-survey.ts'
import type { Notation } from '../cells/notation.ts'
import { problemsOfFinalNames, problemsOfNames } from '../columns/column-names.ts'
import { headOf, type Bytes } from '../formats/spool.ts'
import { datasetMalformed, fileDoubt, type LineProblem } from '../problems/line-problem.ts'
import { declaredTypes } from '../reading-options.ts'
import { applyRename, type Rename } from '../columns/rename.ts'
import { shownName } from '../problems/shown-name.ts'
import { CsvFault, misfit } from './csv-problems.ts'
import { findDialect, headBytes, type DialectOptions } from './find-dialect.ts'
import { findLayout, isBlank } from './find-layout.ts'
import { layoutDoubts } from './layout-doubts.ts'
import { writePlainCopy, type Table } from './plain-copy.ts'
import type { CsvRecord, Dialect } from './record-splitter.ts'
import { textPieces } from './records.ts'
import { RowPattern } from './row-pattern.ts'
import { RowScanner } from './row-scanner.ts'
import { ScannedSurvey } from './scanned-survey.ts'
import { keepsRegularRows, TableRows } from './table-rows.ts'
import { walkRows, type RowVisitor } from './walk-rows.ts'

export interface CheckedCsv extends Pick<DatasetReading, 'declared' | 'amounts'> {
  readonly rows: number
  /** Under the names after renaming. */
  readonly columns: readonly DatasetColumn[]
  readonly dialect: Dialect
  readonly notation: Notation
  readonly doubts: readonly ReadingDoubt[]
  /** The table as plain CSV; null when the file is that already. */
  readonly plainCopy: AsyncIterable<Buffer> | null
}

const maxProblems = 20

/** Throws VALIDATION_DATASET_MALFORMED. A null `Scanner` turns the fast path off, which changes nothing but the time. */
export async function checkCsv(
  file: Bytes,
  rename: Rename,
  options: DialectOptions,
  Scanner: typeof RowScanner | null = RowScanner,
  Pattern: typeof RowPattern = RowPattern,
): Promise<CheckedCsv> {
  const { dialect, doubts } = findDialect(await headOf(file, headBytes), options)
  const layout = await findLayout(textPieces(file.chunks()), dialect, options)
  const { notation } = layout
  const names = applyRename(layout.names, rename)
  const declared = new Map(
    [...declaredTypes(options)].map(([name, type]) => [findColumnName(name, names) ?? name, type]),
  )
  const surveys = names.map((name) => new ColumnSurvey(name, notation, declared.get(name)))
  const types = names.map((name) => declared.get(name))
  const scanner =
    Scanner !== null && !dialect.hasEscapes && keepsRegularRows(layout, options)
      ? new Scanner(dialect, notation, types)
      : null
  const table = { file, options, dialect, layout, surveys, scanner }
  const seen = await surveyRows(
    table,
    headerProblems(table, rename),
    scanner && new Pattern(scanner, dialect, notation),
  )
  const isPlain =
    seen.isPlain &&
    dialect.header &&
    dialect.skipRows === 0 &&
    dialect.quote === '"' &&
    !dialect.hasEscapes &&
    surveys.every((survey) => survey.isPlain)
  const isDecimalGiven = (options.decimal ?? options.thousands ?? options.firstRow) !== undefined
  const amounts = surveys.flatMap((survey) => {
    const form = survey.describeAmounts(notation)
    return form === null ? [] : { column: survey.name, ...form }
  })
  return {
    declared: [...declared.keys()],
    ...(amounts.length > 0 && { amounts }),
    rows: seen.rows,
    columns: surveys.map(({ column }) => column),
    dialect,
    notation,
    doubts: [
      ...doubts,
      ...layoutDoubts(layout, seen.bareQuote),
      ...rowDoubts(table, seen),
      ...columnDoubts(surveys, notation, { isDecimalGiven, delimiter: dialect.delimiter }),
    ],
    plainCopy: isPlain ? null : writePlainCopy(table),
  }
}

function headerProblems({ layout, options }: Table, rename: Rename): LineProblem[] {
  const { names, headerLine: line } = layout
  const renamed = applyRename(names, rename)
  const fix = 'if this line is not the header, give the option skip_rows, or header=false'
  const unknown = [...declaredTypes(options).keys()].filter(
    (name) => findColumnName(name, renamed) === undefined,
  )
  return [
    ...problemsOfNames(names).map((message) => ({ line, message, fix })),
    ...[...rename.faultsOf(names), ...problemsOfFinalNames(renamed)].map((message) => ({ line, message })),
    ...unknown.map((name) => ({ line, message: `there is no column ${shownName(name)} to give a type` })),
  ]
}

async function surveyRows(
  { file, dialect, layout, options, surveys, scanner }: Table,
  problems: LineProblem[],
  pattern: RowPattern | null,
) {
  const picked = new TableRows(dialect, layout, options)
  const scanned = scanner && pattern && new ScannedSurvey(scanner, surveys, pattern)
  let rows = 0
  let last: CsvRecord['cells'] = []
  const countRow = (): void => {
    rows++
    if (problems.length >= maxProblems) throw datasetMalformed(problems.slice(0, maxProblems))
  }
  const visitor: RowVisitor = {
    onRecord(record) {
      const row = picked.next(record)
      if (row === null) return
      if ('cells' in row) {
        surveyRow(row, surveys, problems)
        last = row.cells
      } else problems.push(row)
      countRow()
    },
    onScanned(line) {
      scanned?.addRow(line, problems)
      countRow()
    },
    takeRun(from, until) {
      const run = pattern?.countRows(from, until) ?? null
      rows += run?.rows ?? 0
      return run
    },
    afterScanned() {
      last = scanner?.readCells() ?? last
    },
  }
  try {
    for await (const _ of walkRows(
      file,
      { dialect, lastHeaderLine: layout.lastHeaderLine, scanner },
      visitor,
    ));
  } catch (error) {
    if (!(error instanceof CsvFault)) throw error
    const column = layout.names[layout.positions.indexOf(error.position)]
    problems.push({ ...error.problem, ...(column === undefined ? {} : { column }) })
  }
  if (problems.length > 0) throw datasetMalformed(problems.slice(0, maxProblems))
  return { rows, last, emptyRows: picked.emptyRows, isPlain: picked.isPlain, bareQuote: picked.bareQuote }
}

function surveyRow(
  { cells, quoted, line }: CsvRecord,
  surveys: readonly ColumnSurvey[],
  problems: LineProblem[],
): void {
  for (let index = 0; index < surveys.length; index++) {
    const survey = surveys[index]
    const cell = cells[index] ?? ''
    if (survey?.add(cell, quoted[index] === true, line) === null) problems.push(misfit(survey, cell, line))
  }
}

function rowDoubts(
  { layout, options, surveys }: Table,
  { last, emptyRows }: { readonly last: CsvRecord['cells']; readonly emptyRows: number },
): ReadingDoubt[] {
  const doubts: ReadingDoubt[] = []
  const typedNames = surveys.flatMap((survey, index) => {
    const cell = layout.headerCells[index]?.trim() ?? ''
    return survey.type === 'string' || layout.notation.nullTokens.includes(cell) ? [] : survey.plain(cell)
  })
  const [name] = typedNames
  if (
    (options.header ?? options.header_rows) === undefined &&
    name !== undefined &&
    typedNames.every((text) => formOf(text) !== 'text')
  )
    doubts.push(
      fileDoubt(
        'no_header',
        name,
        `the first row was taken as the header, but ${shownName(name)} looks like data`,
        { header: 'false' },
      ),
    )
  if (options.empty_rows === undefined && emptyRows > 0)
    doubts.push(
      fileDoubt('empty_rows', String(emptyRows), `empty rows were skipped: ${emptyRows}`, {
        empty_rows: 'keep',
      }),
    )
  const padded = surveys.find((survey) => survey.type === 'string' && survey.padded !== null)?.padded ?? null
  if (options.trim === undefined && padded !== null)
    doubts.push(
      fileDoubt('padded_text', padded, `text keeps its surrounding whitespace, as in ${shownName(padded)}`, {
        trim: 'true',
      }),
    )
  const label = last.find((cell) => !isBlank(cell))?.trim() ?? ''
  if (
    options.skip_footer === undefined &&
    /^(?:(?:grand )?totals?|sum|summe|gesamt|合计|总计):?$/i.test(label)
  )
    doubts.push(
      fileDoubt('total_row', label, `the last row was read as data, but begins with ${shownName(label)}`, {
        skip_footer: '1',
      }),
    )
  return doubts
}
