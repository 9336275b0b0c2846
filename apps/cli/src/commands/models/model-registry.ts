import type { Client } from '@celeriac/client'
import type { ModelStateView } from '@celeriac/contracts/http'
import { championAlias } from '@celeriac/core'
import { Option, type Command } from 'commander'
import { printResult, type Cli, type RemoteFlags } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { connectOrStart } from '../../client/with-platform.ts'
import { asFileName, writeWhole } from '../../client/download-file.ts'
import { defineClientCommand, defineCommand, type CliCommand } from '../../define-command.ts'
import { driftLines } from '../../output/drift-lines.ts'
import { oneLine } from '../../output/legible.ts'
import { showLoadProgress } from '../../output/load-progress.ts'
import { describeDifferences } from '../../output/model-differences.ts'
import { changeTable, modelLines, stateLines } from '../../output/model-tables.ts'
import { withPage, type PageFlags, wholeNumber } from '../options.ts'

interface VersionFlags extends RemoteFlags {
  readonly version?: number
  readonly alias?: string
}

interface SwitchFlags extends RemoteFlags {
  readonly now?: boolean
}

interface TrafficFlags extends SwitchFlags {
  readonly canary?: Share
  readonly shadow?: Share
  readonly none?: boolean
}

interface Share {
  readonly version?: number
  readonly alias?: string
  readonly percent: number
}

const nameArgument = ['<name>', 'name of the model'] as const
const nowOption = [
  '--now',
  'switch at once, without waiting for predict workers to load the version',
] as const
const versionArgument = ['<version>', 'version number', wholeNumber] as const

const withVersion = (command: CliCommand, otherwise: string): CliCommand =>
  command
    .addOption(
      new Option('--version <number>', `version of the model (default: ${otherwise})`)
        .argParser(wholeNumber)
        .conflicts('alias'),
    )
    .option('--alias <alias>', 'alias of the version, such as champion')

/** What one can do with registered models, below `models`. */
export function addRegistryCommands(models: Command, cli: Cli): void {
  const { io } = cli
  const warn = (warning: string): void => io.err(`${io.paint('yellow', 'warning')} ${oneLine(warning)}`)
  const printState = (state: ModelStateView, flags: RemoteFlags): void => {
    printResult(io, flags, state, () => stateLines(state))
    state.warnings?.forEach(warn)
  }
  /** Warns the callers of one version about another. The change is made by now, so this must not fail the command. */
  const warnOfMove = async (client: Client, name: string, from?: number, to?: number): Promise<void> => {
    if (from === undefined || to === undefined || from === to) return
    await Promise.all([client.getModelVersion(name, from), client.getModelVersion(name, to)]).then(
      ([before, after]) => describeDifferences(before, after).forEach(warn),
      () => warn(`version ${to} could not be compared with version ${from}`),
    )
  }
  const moveAlias = async (
    { name, alias, flags }: { readonly name: string; readonly alias: string; readonly flags: RemoteFlags },
    move: (client: Client) => Promise<ModelStateView>,
  ): Promise<void> => {
    const client = await connectOrStart(flags, cli)
    // It serves only the warning, so a failure must not prevent the move.
    const before = await client.getModelRoute(name).catch(() => null)
    const state = await showLoadProgress(move(client), { client, name, io })
    // The state does not say which version serves, and a rollback can change that without an alias.
    const after = await client.getModelRoute(name).catch(() => null)
    printState(flags.json === true ? state : { ...state, ...after }, flags)
    const from = alias === championAlias ? before?.primary?.version : before?.aliases[alias]
    await warnOfMove(client, name, from, state.aliases[alias] ?? after?.primary?.version)
  }

  withVersion(defineClientCommand(models, 'show', { json: 'model' }), 'the newest')
    .description('show a model version: its origin, metrics and how it is served')
    .examples('celeriac models show credit', 'celeriac models show credit --alias champion --json')
    .argument(...nameArgument)
    .action(async (name: string, { version, alias, ...flags }: VersionFlags) => {
      const model = await (await connectOrStart(flags, cli)).getModel(name, { version, alias })
      printResult(io, flags, model, () => modelLines(model))
    })

  withVersion(defineClientCommand(models, 'promote', { json: 'modelStateAnswer' }), 'the candidate')
    .description('make a version the champion, which serves requests by default, or lift its hold')
    .examples('celeriac models promote credit', 'celeriac models promote credit --version 3')
    .argument(...nameArgument)
    .option(...nowOption)
    .action(async (name: string, { version, alias, now, ...flags }: VersionFlags & SwitchFlags) => {
      await moveAlias({ name, alias: championAlias, flags }, (client) =>
        client.promoteModel(name, { version, alias }, { now }),
      )
    })

  defineClientCommand(models, 'rollback', { json: 'modelStateAnswer' })
    .description('restore the version that served before; repeat to go further back')
    .examples('celeriac models rollback credit')
    .argument(...nameArgument)
    .option(...nowOption)
    .action(async (name: string, { now, ...flags }: SwitchFlags) => {
      await moveAlias({ name, alias: championAlias, flags }, (client) => client.rollBackModel(name, { now }))
    })

  const aliases = defineCommand(models, 'alias')
    .description('manage the aliases of model versions')
    .examples('celeriac models alias set credit blue 2')
  defineClientCommand(aliases, 'set', { json: 'modelStateAnswer' })
    .description('point an alias at a version')
    .examples('celeriac models alias set credit candidate 3')
    .argument(...nameArgument)
    .argument('<alias>', 'alias name; cannot be a number')
    .argument(...versionArgument)
    .option(...nowOption)
    .action(async (name: string, alias: string, version: number, { now, ...flags }: SwitchFlags) => {
      await moveAlias({ name, alias, flags }, (client) =>
        client.setModelAlias(name, alias, { version }, { now }),
      )
    })
  defineClientCommand(aliases, 'remove', { json: 'modelStateAnswer' })
    .description('remove an alias; the version is kept')
    .examples('celeriac models alias remove credit blue')
    .argument(...nameArgument)
    .argument('<alias>', 'the alias')
    .option(...nowOption)
    .action(async (name: string, alias: string, { now, ...flags }: SwitchFlags) => {
      const client = await connectOrStart(flags, cli)
      printState(
        await showLoadProgress(client.removeModelAlias(name, alias, { now }), { client, name, io }),
        flags,
      )
    })

  defineClientCommand(models, 'traffic', { json: 'modelRoute' })
    .description('show or set how requests without a version are routed')
    .examples(
      'celeriac models traffic credit',
      'celeriac models traffic credit --canary candidate:10 --shadow 3:100',
      'celeriac models traffic credit --none',
    )
    .argument(...nameArgument)
    .option(
      '--canary <version:percent>',
      'serve this percentage of requests from a canary version; omitting it ends the canary',
      share,
    )
    .option(
      '--shadow <version:percent>',
      'mirror this percentage of requests to a shadow version for comparison; omitting it ends the shadow',
      share,
    )
    .addOption(new Option('--none', 'stop canary and shadow traffic').conflicts(['canary', 'shadow']))
    .option(...nowOption)
    .action(async (name: string, { canary, shadow, none, now, ...flags }: TrafficFlags) => {
      const client = await connectOrStart(flags, cli)
      if (canary !== undefined || shadow !== undefined || none === true) {
        const change = client.setModelTraffic(
          name,
          { canary: canary ?? null, shadow: shadow ?? null },
          { now },
        )
        const { warnings } = await showLoadProgress(change, { client, name, io })
        warnings?.forEach(warn)
      }
      const route = await client.getModelRoute(name)
      printState(route, flags)
      await warnOfMove(client, name, route.primary?.version, route.canary?.version)
    })

  for (const [verb, description] of [
    ['archive', 'archive a version: it is kept, but cannot be served or given an alias'],
    ['restore', 'restore an archived version'],
  ] as const)
    defineClientCommand(models, verb, { json: 'model' })
      .description(description)
      .examples(`celeriac models ${verb} credit 1`)
      .argument(...nameArgument)
      .argument(...versionArgument)
      .action(async (name: string, version: number, flags: RemoteFlags) => {
        const model = await (await connectOrStart(flags, cli))[`${verb}ModelVersion`](name, version)
        printResult(io, flags, model, () => `${verb}d ${model.name}, version ${model.version}`)
      })

  defineClientCommand(models, 'delete', { json: 'model' })
    .description('permanently delete an archived version')
    .examples('celeriac models delete credit 1')
    .jsonNote('The deleted version.')
    .argument(...nameArgument)
    .argument(...versionArgument)
    .action(async (name: string, version: number, flags: RemoteFlags) => {
      const model = await (await connectOrStart(flags, cli)).deleteModelVersion(name, version)
      printResult(io, flags, model, () => `deleted ${model.name}, version ${model.version}`)
    })

  withVersion(defineClientCommand(models, 'download', { json: 'downloadedModel' }), 'the newest')
    .description('download the files of a version as a compressed tar archive')
    .examples('celeriac models download credit --alias champion -o credit.tar.gz')
    .argument(...nameArgument)
    .option('-o, --out <file>', 'where to write it (default: <name>-<version>.tar.gz)')
    .action(
      async (name: string, { version, alias, out, ...flags }: VersionFlags & { readonly out?: string }) => {
        const client = await connectOrStart(flags, cli)
        const model = await client.getModel(name, { version, alias })
        const file = out ?? `${asFileName(model.name)}-${model.version}.tar.gz`
        const bytes = await writeWhole(file, client.downloadModelVersion(name, model.version))
        printResult(
          io,
          flags,
          { file, bytes, name: model.name, version: model.version },
          () => `wrote ${file} (${bytes} bytes)`,
        )
      },
    )

  withPage(defineClientCommand(models, 'changes', { json: 'modelChangePage' }))
    .description("show a model's history, newest first")
    .examples('celeriac models changes credit -n 10')
    .argument(...nameArgument)
    .action(async (name: string, flags: PageFlags) => {
      const { limit, cursor } = flags
      const client = await connectOrStart(flags, cli)
      const page = await client.listModelChanges(name, { limit, cursor })
      printResult(io, flags, page, () => changeTable(page.items, io) || 'no changes')
    })

  withVersion(defineClientCommand(models, 'logs', { json: 'modelLogs' }), 'the serving version')
    .description("show the latest output of a version's code, with its loads and failures")
    .examples('celeriac models logs credit', 'celeriac models logs credit --alias candidate')
    .argument(...nameArgument)
    .action(async (name: string, { version, alias, ...flags }: VersionFlags) => {
      const client = await connectOrStart(flags, cli)
      const log = await client.getModelLogs(name, version ?? (await numberOf(client, name, alias)))
      const lines = log.lines.map(({ at, worker, text }) => oneLine(`${at} ${worker} ${text}`))
      const empty =
        log.workers.length === 0
          ? 'no predict worker answered'
          : 'no running predict worker has loaded this version'
      printResult(io, flags, log, () => lines.join('\n') || empty)
    })

  withVersion(defineClientCommand(models, 'drift', { json: 'modelDrift' }), 'the serving version')
    .description('compare the scores and inputs of the last 24 hours with their reference')
    .examples('celeriac models drift credit', 'celeriac models drift credit --version 3')
    .argument(...nameArgument)
    .action(async (name: string, { version, alias, ...flags }: VersionFlags) => {
      const client = await connectOrStart(flags, cli)
      const wanted = version ?? (await numberOf(client, name, alias))
      const drift = await client.getModelDrift(name, wanted)
      printResult(io, flags, drift, () => driftLines(drift, io))
    })
}

/** Of the version that the alias names; without one, of the version that serves, else the newest. */
async function numberOf(client: Client, name: string, alias: string | undefined): Promise<number> {
  if (alias !== undefined) return (await client.getModel(name, { alias })).version
  const { primary, latest_version: latest } = await client.getModelRoute(name)
  return primary?.version ?? latest
}

/** `2:10`, `candidate:12.5`. Throws a usage fault. */
function share(text: string): Share {
  const [, name = '', percent = ''] = /^(.+):(\d+(?:\.\d+)?)$/.exec(text) ?? []
  if (name === '' || Number(percent) > 100)
    throw usageFault(`expected a version or alias and a percentage, such as 2:10; got ${text.slice(0, 100)}`)
  return {
    ...(/^\d+$/.test(name) ? { version: Number(name) } : { alias: name }),
    percent: Number(percent),
  }
}
