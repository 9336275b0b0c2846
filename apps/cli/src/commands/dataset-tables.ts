import type { Command } from 'commander'
import { printResult, withServer, type RemoteFlags } from '../cli.ts'
import { connect } from '../client/connect.ts'
import { writeWhole } from '../client/download-file.ts'
import type { Io } from '../io.ts'
import { renderChart, renderPage } from '../output/table-rows.ts'
import { wholeNumber } from './options.ts'
import {
  chooseFormat,
  toSelectionQuery,
  withChartOptions,
  withExportOptions,
  withPageOptions,
  type ChartFlags,
  type FormatFlags,
  type PageFlags,
  type SelectionFlags,
} from './table-options.ts'

export function addDatasetTableCommands(datasets: Command, io: Io): void {
  const add = (name: string): Command =>
    withServer(datasets.command(name)).argument('<id>', 'id of the data set', wholeNumber)

  withPageOptions(add('rows'))
    .description('show a range of rows from a data set')
    .action(async (id: number, { offset, limit, ...flags }: PageFlags & RemoteFlags) => {
      const client = await connect(flags)
      const page = await client.getDatasetRows(id, { offset, limit, ...toSelectionQuery(flags) })
      printResult(io, flags, page, () => renderPage(page, flags.where !== undefined, io))
    })

  withChartOptions(add('chart'))
    .description('chart one or two columns of a data set')
    .action(async (id: number, { x, y, bins, ...flags }: ChartFlags & RemoteFlags) => {
      const client = await connect(flags)
      const chart = await client.getDatasetChart(id, { x, y, bins, ...toSelectionQuery(flags) })
      printResult(io, flags, chart, () => renderChart(chart, io))
    })

  withExportOptions(add('download'), 'csv')
    .description('download a data set as CSV, Excel or Parquet')
    .option('-o, --out <file>', 'file to write (default: dataset-<id>.<format>)')
    .action(async (id: number, flags: FormatFlags & SelectionFlags & RemoteFlags) => {
      const client = await connect(flags)
      const format = chooseFormat(flags, 'csv', io)
      const file = flags.out ?? `dataset-${id}.${format === 'spreadsheet' ? 'csv' : format}`
      const bytes = await writeWhole(file, client.downloadDataset(id, { format, ...toSelectionQuery(flags) }))
      printResult(io, flags, { file, bytes }, () => `wrote ${file} (${bytes} bytes)`)
    })
}
