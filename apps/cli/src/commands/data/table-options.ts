/** The flags with which outputs and data sets are sorted, filtered and charted. */
import type { ExportFormat, TableFilter, TableSort } from '@celeriac/contracts/http'
import { InvalidArgumentError, Option } from 'commander'
import { extname } from 'node:path'
import type { CliCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { wholeNumber } from '../options.ts'

export interface SelectionFlags {
  readonly where?: readonly TableFilter[]
  readonly sort?: readonly TableSort[]
}

export interface PageFlags extends SelectionFlags {
  readonly offset: number
  readonly limit: number
}

export interface ChartFlags extends SelectionFlags {
  readonly x: string
  readonly y?: string
  readonly bins: number
}

const signs = {
  '=': 'eq',
  '==': 'eq',
  '!=': 'ne',
  '<>': 'ne',
  '<': 'lt',
  '<=': 'le',
  '>': 'gt',
  '>=': 'ge',
  '~': 'contains',
  '!~': 'not_contains',
  '^=': 'starts_with',
} as const
const condition = /^("[^"]*"|.+?)(?:\s*([=!<>^]=|<>|!~|[=<>~])\s*(.*)| is (not )?null)$/is
const unquote = (text: string): string => text.replace(/^(["'])((?:(?!\1).)*)\1$/s, '$2')

function addFilter(text: string, earlier: readonly TableFilter[] = []): TableFilter[] {
  const [, name, sign, value = '', not] = condition.exec(text.trim()) ?? []
  if (name === undefined)
    throw new InvalidArgumentError("expected a condition such as 'age>=30' or 'city is null'")
  if (unquote(value) === value && /\s(and|or)\s|^[=<>~]|^null$/i.test(value))
    throw new InvalidArgumentError(
      'repeat --where for each condition, write "is null" for missing values, or put the value in quotes',
    )
  const column = unquote(name)
  if (sign === undefined) return [...earlier, { column, op: not === undefined ? 'is_null' : 'not_null' }]
  return [...earlier, { column, op: signs[sign as keyof typeof signs], value: unquote(value) }]
}

const addSort = (text: string, earlier: readonly TableSort[] = []): TableSort[] => [
  ...earlier,
  { column: text.replace(/:(asc|desc)$/, ''), descending: text.endsWith(':desc') },
]

const withFilter = (command: CliCommand): CliCommand =>
  command.option(
    '--where <condition>',
    "keep matching rows, as in 'age>=30'; takes = != < <= > >= ~ (contains) !~ ^= (starts with), is null and is not null; repeatable",
    addFilter,
  )

const withSelection = (command: CliCommand): CliCommand =>
  withFilter(command).option('--sort <column>', 'sort by a column; add :desc to reverse; repeatable', addSort)

export const withPageOptions = (command: CliCommand): CliCommand =>
  withSelection(command)
    .option('--offset <count>', 'how many rows to skip', wholeNumber, 0)
    .option('-n, --limit <count>', 'maximum number to list', wholeNumber, 50)

export const withChartOptions = (command: CliCommand): CliCommand =>
  withFilter(command)
    .requiredOption('--x <column>', 'column to chart')
    .option('--y <column>', 'column of numbers to show in place of the number of rows')
    .option('--bins <count>', 'maximum number of bars', wholeNumber, 20)

export interface FormatFlags {
  readonly format?: ExportFormat
  readonly out?: string
}

export const formatOption = (fallback: ExportFormat): Option =>
  new Option(
    '--format <format>',
    `file format of a table; csv is exact, and spreadsheet is CSV in which text stays text in Excel (default: the extension of --out, or ${fallback})`,
  ).choices(['parquet', 'csv', 'spreadsheet', 'xlsx'])

export const withExportOptions = (command: CliCommand, fallback: ExportFormat): CliCommand =>
  withSelection(command).addOption(formatOption(fallback))

/** `--format` takes precedence over the extension of `--out`. */
export function chooseFormat(
  { format, out = '' }: FormatFlags,
  fallback: ExportFormat,
  io: Io,
): ExportFormat {
  if (format !== undefined) return format
  const extension = extname(out).slice(1).toLowerCase()
  if (extension === 'csv' || extension === 'xlsx' || extension === 'parquet') return extension
  if (extension !== '') io.err(`warning: ${out} is written as ${fallback}; choose the format with --format`)
  return fallback
}

export const toSelectionQuery = ({ where, sort }: SelectionFlags): { filter?: string; sort?: string } => ({
  ...(where && { filter: JSON.stringify(where) }),
  ...(sort && { sort: JSON.stringify(sort) }),
})
