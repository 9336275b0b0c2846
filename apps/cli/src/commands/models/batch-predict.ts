import type { AddCommands, RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import { writeWhole } from '../../client/download-file.ts'
import { defineClientCommand } from '../../define-command.ts'
import { collect } from '../../setting-options.ts'
import { modelName, wholeNumber } from '../options.ts'
import { chooseFormat, formatOption, type FormatFlags } from '../data/table-options.ts'
import { findDatasetId, showSubmitted } from './train.ts'

interface BatchFlags extends RemoteFlags, FormatFlags {
  readonly dataset: string
  readonly version?: number
  readonly alias?: string
  readonly keep?: readonly string[]
  readonly explain?: boolean
  readonly watch?: boolean
  readonly idempotencyKey?: string
}

export const batchPredictCommand: AddCommands = (program, cli) => {
  const { io } = cli
  defineClientCommand(program, 'batch-predict', {
    group: 'Data and models',
    json: 'submittedTask',
    hidden: true,
  })
    .description('score a whole data set with a deployed model, as a run')
    .examples(
      'celeriac batch-predict breast-cancer-gbdt --dataset patients --keep patient --format csv -o scored.csv',
    )
    .jsonWith('--watch', 'task', 'The finished task.')
    .argument('<model>', 'name of the model', modelName)
    .requiredOption('--dataset <name>', 'name or id of the data set')
    .option('--version <number>', 'version of the model (default: the one that serves)', wholeNumber)
    .option('--alias <alias>', 'alias of the version, such as champion')
    .option('--keep <column>', 'column to keep next to the predictions; repeatable (default: all)', collect)
    .option('--explain', 'add a column with the contribution of each input')
    .addOption(formatOption('parquet'))
    .option('-o, --out <file>', 'wait for the run to finish, then download the result to this file')
    .option('--idempotency-key <key>', 'submitting again with the same key starts nothing new')
    .option('-w, --watch', 'follow the run until it finishes; exit code 1 unless it succeeds')
    .action(async (model: string, flags: BatchFlags) => {
      const client = await connect(flags)
      const dataset = await findDatasetId(client, flags.dataset)
      const { version, alias, keep, out } = flags
      const format = chooseFormat(flags, 'parquet', io)
      const body = {
        dataset,
        version,
        alias,
        keep,
        explain: flags.explain,
        format: format === 'csv' || format === 'spreadsheet' ? 'csv' : 'parquet',
      } as const
      const submitted = await client.batchPredict(model, body, { idempotencyKey: flags.idempotencyKey })
      const isWatched = flags.watch === true || out !== undefined
      const task = await showSubmitted(client, submitted, cli, { ...flags, watch: isWatched })
      const table = task?.result?.outputs[0]
      if (out === undefined || table === undefined) return
      await writeWhole(
        out,
        client.downloadOutput(submitted.run_id, table.operator_id, table.port, { format }),
      )
      if (flags.json !== true) io.out(`wrote ${out}`)
    })
}
