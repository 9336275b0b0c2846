import type { ProblemView } from '@celeriac/contracts'
import type { DatasetRecord } from '@celeriac/core'
import { namesIn, type Training } from './training.ts'
import { problemOf } from './training-problems.ts'

/** Warns of rows without a label, and of columns that a few stray cells such as `#N/A` have turned into text. */
export function findDataWarnings(
  { target, params }: Pick<Training, 'target' | 'params'>,
  { columns, reading }: Pick<DatasetRecord, 'columns' | 'reading'>,
): ProblemView[] {
  const warning = (code: string, path: string, message: string): ProblemView =>
    problemOf('warning', { code, path, message, suggestion: null })
  const features = namesIn(params['x_cols'])
  const warnings = (reading?.doubts ?? []).flatMap(({ code, column, line, value, choices: [choice] }) => {
    if (code !== 'stray_text' || column === null) return []
    if (features.length > 0 && column !== target && !features.includes(column)) return []
    const cell = JSON.stringify(value)
    const remedy =
      choice === undefined
        ? 'correct that cell and upload the data set again'
        : `if it means a missing value, upload the data set again with ${cell} among null_tokens`
    const message = `${JSON.stringify(column)} is treated as text because of the cell ${cell}${line === null ? '' : ` in line ${line}`}; ${remedy}`
    return [warning('numbers_read_as_text', 'dataset', message)]
  })
  const unlabelled = columns.find(({ name }) => name === target)?.nulls ?? 0
  if (unlabelled === 0) return warnings
  const message = `rows left out because ${JSON.stringify(target)} has no value there: ${unlabelled}`
  return [...warnings, warning('rows_without_label', 'target', message)]
}
