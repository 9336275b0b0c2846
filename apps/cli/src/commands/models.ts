import type { BodyOf } from '@celeriac/client'
import { stringifyDecoded } from '@celeriac/core'
import { printResult, type AddCommands, type RemoteFlags } from '../cli.ts'
import { connect, loadTeam } from '../client/connect.ts'
import { defineClientCommand, type CliCommand } from '../define-command.ts'
import type { Io } from '../io.ts'
import { cellText } from '../output/cell-text.ts'
import { explanationTables } from '../output/explanation-tables.ts'
import { modelTable } from '../output/model-tables.ts'
import { renderTable } from '../output/table.ts'
import { collect } from '../setting-options.ts'
import { addRegisterCommand } from './model-register.ts'
import { addRegistryCommands } from './model-registry.ts'
import { jsonOption, readInput } from './read-input.ts'
import { modelName, wholeNumber } from './options.ts'

interface PredictFlags extends RemoteFlags {
  readonly row: readonly string[]
  readonly version?: number
  readonly alias?: string
  readonly timeout?: string
  readonly explain?: boolean
}

export const modelCommands: AddCommands = (program, cli) => {
  const { io } = cli
  const listing = (command: CliCommand): CliCommand =>
    command
      .option('--name <name>', 'only this model')
      .option('-n, --limit <count>', 'maximum number to list', wholeNumber, 20)
      .action(async (flags: RemoteFlags & { readonly name?: string; readonly limit: number }) => {
        const client = await connect(flags)
        const page = await client.listModels({
          team: await loadTeam(flags),
          name: flags.name,
          limit: flags.limit,
        })
        printResult(
          io,
          flags,
          page,
          () => modelTable(page.items, io) || 'no models; deploy one with a deploy operator',
        )
      })
  const models = listing(
    defineClientCommand(program, 'models', { group: 'Data and models', json: 'modelPage' }),
  )
    .description('list model versions, newest first; see also the subcommands below')
    .examples('celeriac models --name breast-cancer-gbdt')
  listing(defineClientCommand(models, 'list', { json: 'modelPage' }))
    .description('list model versions, newest first')
    .examples('celeriac models list --name breast-cancer-gbdt')
  addRegisterCommand(models, cli)
  addRegistryCommands(models, cli)

  defineClientCommand(program, 'predict', { group: 'Data and models', json: 'prediction' })
    .description('score rows with a deployed model')
    .examples(
      `celeriac predict breast-cancer-gbdt --row '{"mean_radius": 11.42, "mean_texture": 20.38}'`,
      'celeriac predict breast-cancer-gbdt --version 3 --row - --json < rows.json',
    )
    .argument('<name>', 'name of the model', modelName)
    .requiredOption('--row <json>', 'a row as a JSON object; repeatable; - reads a list from stdin', collect)
    .option('--version <number>', 'version of the model (default: the one that serves)', wholeNumber)
    .option('--alias <alias>', 'alias of the version, such as champion')
    .option('--explain', 'show how much each column contributed to each prediction')
    .option('--timeout <seconds>', 'give up after this time')
    .action(async (name: string, flags: PredictFlags) => {
      const rows = await rowsOf(flags.row)
      const client = await connect(flags)
      const { version, alias, timeout, explain } = flags
      const options = {
        headers: timeout === undefined ? {} : { 'x-request-timeout': timeout },
        timeoutMs: 70_000,
        stringify: stringifyDecoded,
      }
      const body = { rows, explain } as BodyOf<'predict'>
      const answer = await client.predict(name, body, { version, alias }, options)
      const { predictions } = answer
      printResult(io, flags, answer, () =>
        [predictionTable(predictions, io), ...explanationTables(predictions, io)].join('\n\n'),
      )
    })
}

async function rowsOf(texts: readonly string[]): Promise<unknown[]> {
  const values = await Promise.all(
    texts.map(async (text) => jsonOption('--row', text === '-' ? await readInput('-') : text)),
  )
  return values.flat()
}

/** One line per row: the answer, its probability, and the probability of each class. */
export function predictionTable(predictions: readonly Readonly<Record<string, unknown>>[], io: Io): string {
  const keys = [...new Set(predictions.flatMap((prediction) => Object.keys(prediction)))].filter(
    (key) => key !== 'explanation',
  )
  return renderTable<Readonly<Record<string, unknown>>>(
    keys.map((key) => ({ title: key, value: (prediction) => cellText(prediction[key]), shrinksTo: 8 })),
    predictions,
    io,
  )
}
