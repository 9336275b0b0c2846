import type { Command } from 'commander'
import { printResult, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { writeWhole } from '../../client/download-file.ts'
import { defineClientCommand, type CliCommand, type CommandTraits } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { renderChart, renderPage } from '../../output/table-rows.ts'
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
  const add = (name: string, traits: CommandTraits): CliCommand =>
    defineClientCommand(datasets, name, traits).argument('<dataset>', 'name or id of the data set')

  withPageOptions(add('rows', { json: 'tableRows' }))
    .description('show a range of rows from a data set')
    .examples('celeriac datasets rows credit --where AGE=30 --sort LIMIT_BAL:desc')
    .action(async (id: string, { offset, limit, ...flags }: PageFlags & RemoteFlags) => {
      const client = await connect(flags)
      const page = await client.getDatasetRows(id, { offset, limit, ...toSelectionQuery(flags) })
      printResult(io, flags, page, () => renderPage(page, flags.where !== undefined, io))
    })

  withChartOptions(add('chart', { json: 'tableChart' }))
    .description('chart one or two columns of a data set')
    .examples('celeriac datasets chart credit --x AGE')
    .action(async (id: string, { x, y, bins, ...flags }: ChartFlags & RemoteFlags) => {
      const client = await connect(flags)
      const chart = await client.getDatasetChart(id, { x, y, bins, ...toSelectionQuery(flags) })
      printResult(io, flags, chart, () => renderChart(chart, io))
    })

  withExportOptions(add('download', { json: 'downloaded' }), 'csv')
    .description('download a data set as CSV, Excel or Parquet')
    .examples('celeriac datasets download credit --format xlsx')
    .option('-o, --out <file>', 'file to write (default: dataset-<name or id>.<format>)')
    .action(async (id: string, flags: FormatFlags & SelectionFlags & RemoteFlags) => {
      const client = await connect(flags)
      const format = chooseFormat(flags, 'csv', io)
      const file =
        flags.out ?? `dataset-${id.replaceAll(/[/\\]/g, '_')}.${format === 'spreadsheet' ? 'csv' : format}`
      const bytes = await writeWhole(file, client.downloadDataset(id, { format, ...toSelectionQuery(flags) }))
      printResult(io, flags, { file, bytes }, () => `wrote ${file} (${bytes} bytes)`)
    })
}
