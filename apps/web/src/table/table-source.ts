/** The viewer reads the outputs of operators and data sets through one interface. */
import type {
  DatasetView,
  ExportFormat,
  OutputView,
  TableChartView,
  TableRowsView,
} from '@celeriac/contracts/http'
import { api, requests } from '../api/client.ts'
import type { Sidecar } from '../report/sidecar.ts'

/** The header takes one of a sheet's 1,048,576 rows. */
export const mostExcelRows = 1_048_575

export interface TableColumn {
  readonly name: string
  readonly type: string
}

/** The order and the filters, as the JSON that the API takes. */
export interface RowSelection {
  readonly sort?: string
  readonly filter?: string
}

type Read<Query, Answer> = (query: Query, signal: AbortSignal) => Promise<Answer>

export interface TableSource {
  /** Changes whenever the content does. */
  readonly key: string
  readonly name: string
  /** Absent for a data set. */
  readonly port?: number
  readonly columns: readonly TableColumn[]
  readonly total: number | null
  /** The first rows, which need no worker. Undefined while they load. */
  readonly preview: readonly (readonly unknown[])[] | undefined
  readonly readRows: Read<RowSelection & { offset: number; limit: number }, TableRowsView>
  readonly readChart: Read<{ x: string; y?: string; filter?: string }, TableChartView>
  /** Waits until the file is written, and returns its address. */
  readonly prepareFile: Read<RowSelection & { format: ExportFormat }, string>
}

export function createOutputSource(run: string, output: OutputView): TableSource {
  const place = [run, output.operator_id, output.port] as const
  const { columns = [] } = output.sidecar as Sidecar
  return {
    key: output.uri,
    name: output.operator_id,
    port: Number(output.port),
    columns: columns.map(({ name, dtype }) => ({ name, type: dtype })),
    total: output.rows,
    preview: output.preview?.columns.length === columns.length ? output.preview.rows : [],
    readRows: (query, signal) => api.getOutputRows(...place, query, { signal }),
    readChart: (query, signal) => api.getOutputChart(...place, query, { signal }),
    async prepareFile(query, signal) {
      await api.exportOutput(...place, query, { signal })
      return api.urlOf(requests.downloadOutput(...place, query))
    },
  }
}

export function createDatasetSource(dataset: DatasetView, preview: TableSource['preview']): TableSource {
  const { id, name, columns, rows: total } = dataset
  return {
    key: JSON.stringify([id, dataset.sha256, dataset.reading, columns]),
    name,
    columns,
    total,
    preview,
    readRows: (query, signal) => api.getDatasetRows(id, query, { signal }),
    readChart: (query, signal) => api.getDatasetChart(id, query, { signal }),
    async prepareFile(query, signal) {
      await api.exportDataset(id, query, { signal })
      return api.urlOf(requests.downloadDataset(id, query))
    },
  }
}
