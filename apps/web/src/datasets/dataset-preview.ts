import type { DatasetPreviewView } from '@celeriac/contracts/http'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import type { ColumnProfile } from '../report/sidecar.ts'

/** The viewer shows these rows without asking a worker. */
export const previewRows = 1_000

export const useDatasetPreview = (id: number) => useRead(requests.previewDataset(id, { rows: previewRows }))

type PreviewColumn = DatasetPreviewView['columns'][number]

const isNumeric = ({ type }: Pick<PreviewColumn, 'type'>): boolean => type === 'number' || type === 'integer'

/** Codes such as 1 and 2 are read one by one; a histogram would show gaps. */
const mostCodes = 12

const isCode = ({ type, distinct }: Pick<PreviewColumn, 'type' | 'distinct'>): boolean =>
  !isNumeric({ type }) || (type === 'integer' && distinct <= mostCodes)

/** In the form of the outputs of runs, so that both are drawn alike. */
export function profileOf(column: PreviewColumn): ColumnProfile {
  const { name, type, nulls, distinct, top, numbers } = column
  const bins = numbers?.histogram ?? []
  const [first, last] = [bins[0], bins.at(-1)]
  return {
    name,
    dtype: type,
    nulls,
    distinct,
    ...(numbers !== null && {
      min: numbers.min,
      max: numbers.max,
      mean: numbers.mean,
      ...numbers.exact_range,
    }),
    ...(first !== undefined && last !== undefined && !isCode(column)
      ? { histogram: { min: first.from, max: last.to, counts: bins.map(({ count }) => count) } }
      : { top: top.map(({ value, count }) => [value, count] as const) }),
  }
}
