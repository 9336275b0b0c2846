import { findIndexColumns, type DatasetPreviewView } from '@celeriac/contracts/http'
import { withKinds } from '@celeriac/dag'
import { isRowNumber } from '../training/training.ts'
import type { TemplateChoice, TemplateId } from './templates.ts'

type Sample = Pick<DatasetPreviewView, 'columns' | 'sampled_rows'>
type Column = Sample['columns'][number]

const mostClasses = 20
/** Text with more values is a name, an id or free text, which a model cannot use as a category. */
const mostCategories = 100

const isNumber = ({ type }: Column): boolean => type === 'number' || type === 'integer'
const isDate = ({ type }: Column): boolean => type === 'date' || type === 'datetime'
const isClass = (column: Column): boolean =>
  !isDate(column) && column.type !== 'number' && column.distinct <= mostClasses

/** The same rule as that of a training request, so also a number such as `EmployeeID`. */
export const listIds = (sample: Sample): readonly string[] =>
  withKinds(sample.columns, null, sample).flatMap(({ name, kind }) => (kind === 'id' ? [name] : []))

function listCandidates({ columns }: Sample, ids: readonly string[] = []): readonly Column[] {
  const indexes = [...findIndexColumns(columns), ...ids]
  return columns.filter(({ name, distinct }) => distinct > 1 && !isRowNumber(name) && !indexes.includes(name))
}

/** The columns that a template can predict. */
export const listLabels = (template: TemplateId, sample: Sample): readonly Column[] =>
  listCandidates(sample).filter(
    (column) => (template !== 'regress' && isClass(column)) || (template !== 'classify' && isNumber(column)),
  )

/** The columns to learn from, without ids, dates, constants and free text. */
export const listFeatures = (sample: Sample, label: string): TemplateChoice['features'] =>
  listCandidates(sample, listIds(sample))
    .filter((column) => column.name !== label && !isDate(column))
    .filter(
      ({ type, distinct, nulls }) =>
        type !== 'string' || distinct <= Math.min(mostCategories, (sample.sampled_rows - nulls) / 2),
    )
    .map(({ name, type }) => ({ name, isText: type === 'string' }))
