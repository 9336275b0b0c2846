import type { BodyOf } from '@celeriac/client'
import { stringifyDecoded } from '@celeriac/core'
import { Option } from 'commander'
import { resolve } from 'node:path'
import { requireReadableFile } from '../../check-paths.ts'
import { printResult, type AddCommands, type RemoteFlags } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { loadTeam } from '../../client/connect.ts'
import { connectOrStart, withPlatform, type PlatformWork } from '../../client/with-platform.ts'
import { readingFlags } from '../../datasets/reading-flags.ts'
import { defineClientCommand, type CliCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { cellText } from '../../output/cell-text.ts'
import { explanationTables } from '../../output/explanation-tables.ts'
import { oneLine } from '../../output/legible.ts'
import { modelTable } from '../../output/model-tables.ts'
import { renderTable } from '../../output/table.ts'
import { collect } from '../../setting-options.ts'
import { addMonitoringCommands } from './model-monitoring.ts'
import { addRegisterCommand } from './model-register.ts'
import { addRegistryCommands } from './model-registry.ts'
import { jsonOption, readInput } from '../read-input.ts'
import { modelName, wholeNumber } from '../options.ts'
import type { PredictFileFlags } from './predict-file.ts'
import { formatOption } from '../data/table-options.ts'

interface PredictFlags extends Partial<PredictFileFlags> {
  readonly row?: readonly string[]
  readonly timeout?: string
  readonly strict?: boolean
}

export const modelCommands: AddCommands = (program, cli) => {
  const { io } = cli
  const listing = (command: CliCommand): CliCommand =>
    command
      .option('--name <name>', 'only this model')
      .option('-n, --limit <count>', 'maximum number to list', wholeNumber, 20)
      .action(async (flags: RemoteFlags & { readonly name?: string; readonly limit: number }) => {
        const client = await connectOrStart(flags, cli)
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
    .firstScreen(2.5, 'list, inspect and roll back models')
    .examples('celeriac models --name breast-cancer-gbdt')
  listing(defineClientCommand(models, 'list', { json: 'modelPage' }))
    .description('list model versions, newest first')
    .examples('celeriac models list --name breast-cancer-gbdt')
  addRegisterCommand(models, cli)
  addRegistryCommands(models, cli)
  addMonitoringCommands(models, cli)

  const predict = defineClientCommand(program, 'predict', { group: 'Data and models', json: 'prediction' })
    .description('score a file or single rows with a deployed model')
    .firstScreen(2, 'score rows with a deployed model')
    .synonyms('score', 'infer')
    .commonOptions('--output', '--row', '--version', '--alias', '--explain')
    .examples(
      'celeriac predict renew new.csv --output scored.csv',
      `celeriac predict breast-cancer-gbdt --row '{"mean_radius": 11.42, "mean_texture": 20.38}'`,
      'celeriac predict breast-cancer-gbdt --version 3 --row - --json < rows.json',
    )
    .jsonWith('--file', 'task', 'The finished task. The rows are written to `--output`.')
    .jsonWith('<file>', 'task', 'The same as with `--file`.')
    .argument('<name>', 'name of the model', modelName)
    .argument('[file]', 'table to score, such as a CSV, xlsx or Parquet file')
    .addOption(
      new Option('--file <file>', 'the same as the argument').conflicts(['row', 'timeout', 'strict']),
    )
    .addOption(new Option('-o, --output <file>', 'write the scored table to this file').conflicts('row'))
    .addOption(formatOption('csv').conflicts('row'))
    .option(
      '--rename <old:new>',
      'give a column of the file the name that the model knows; repeatable',
      collect,
    )
    .option('--row <json>', 'a row as a JSON object; repeatable; - reads a list from stdin', collect)
    .option('--version <number>', 'version of the model (default: the one that serves)', wholeNumber)
    .option('--alias <alias>', 'alias of the version, such as champion')
    .option('--explain', 'show how much each column contributed to each prediction')
    .option('--strict', 'with --row, fail on a warning, such as an unknown category')
    .option('--timeout <seconds>', 'give up after this time')
    .action(async (name: string, given: string | undefined, flags: PredictFlags) => {
      const { file = given, output } = flags
      if (given !== undefined && file !== given)
        throw usageFault(`give one file, not both ${given} and ${file}`)
      if (given !== undefined && (flags.row ?? flags.timeout ?? flags.strict) !== undefined)
        throw usageFault('a file cannot be combined with --row, --timeout or --strict')
      const withModels = <T>(work: PlatformWork<T>): Promise<T> =>
        withPlatform(flags, cli, work, { mustExist: true })
      if (file !== undefined) {
        if (flags.json === true && output === undefined)
          throw usageFault('a file with --json requires --output')
        if (output !== undefined && resolve(output) === resolve(file))
          throw usageFault(`--output would overwrite ${file}; choose another path`)
        await requireReadableFile(file)
        const { predictFile } = await import('./predict-file.ts')
        return withModels((client) => predictFile(client, name, { ...flags, file }, cli))
      }
      if (flags.row === undefined) throw usageFault('give a file to score, or single rows with --row')
      const rows = await rowsOf(flags.row)
      const { version, alias, explain, strict } = flags
      const body = { rows, explain } as BodyOf<'predict'>
      const answer = await withModels((client, isOnDemand) => {
        // A platform that has just started must load the model first.
        const timeout = flags.timeout ?? (isOnDemand ? '60' : undefined)
        const headers = timeout === undefined ? {} : { 'x-request-timeout': timeout }
        const options = { headers, timeoutMs: 70_000, stringify: stringifyDecoded }
        return client.predict(name, body, { version, alias, strict }, options)
      })
      const { predictions, warnings = [] } = answer
      if (flags.json !== true) io.err(`answered by ${name} v${answer.model.version}`)
      for (const {
        message,
        rows: [first, ...others],
      } of flags.json === true ? [] : warnings) {
        const more = others.length === 0 ? '' : ` and ${others.length} more`
        const place = first === undefined || rows.length === 1 ? '' : `in rows[${first}]${more}, `
        io.err(`warning: ${place}${oneLine(message)}`)
      }
      printResult(io, flags, answer, () =>
        [predictionTable(predictions, io), ...explanationTables(predictions, io)].join('\n\n'),
      )
    })
  for (const option of readingFlags()) predict.addOption(option.conflicts('row'))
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
