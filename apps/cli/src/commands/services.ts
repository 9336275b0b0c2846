import type { Client } from '@celeriac/client'
import {
  createMetrics,
  createSteadyClock,
  runServices,
  startTracing,
  type Logger,
  type Service,
} from '@celeriac/runtime'
import type { AdminToken } from '@celeriac/scheduler'
import { schedulerConfigSchema } from '@celeriac/scheduler/config'
import type { MigrationStatus } from '@celeriac/store'
import type { RunningWorker } from '@celeriac/worker'
import { workerConfigSchema } from '@celeriac/worker/config'
import { join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { brokerUrlSetting, hideUrlSecrets, optionalSetting } from '@celeriac/runtime/config'
import { requireOperatorSystem } from '@celeriac/runtime/system'
import { printJson, printJsonLine, printResult, withJson, type AddCommands, type Cli } from '../cli.ts'
import { createCheckedClient } from '../client/api-client.ts'
import { chosenBrokerUrl } from '../broker-config.ts'
import { processEnv, readSettings } from '../config.ts'
import { installedAlgorithms } from '../installed-algorithms.ts'
import type { Io } from '../io.ts'
import { backupCommands } from './backup.ts'
import { consoleLink } from './console.ts'
import { closeNewFiles, dataDirectoryService } from '../services/data-directory.ts'
import { migrateConfigSchema } from '../services/migrate-config.ts'
import { isUnderNohup, tolerateLostTerminal } from '../services/terminal.ts'
import { preparePython } from '../services/prepare-python.ts'
import { serviceLogger } from '../services/process-logger.ts'
import { withSettings } from '../setting-options.ts'
import { standaloneConfigSchema } from '../services/standalone-config.ts'
import { cliVersion } from '../version.ts'

type Flags = Readonly<Record<string, unknown>>

/**
 * Each command loads what it runs when it runs: database, broker and web server take half a second of processor time, and
 * help, a migration or a worker need no more than a part of them.
 */
export const serviceCommands: AddCommands = (program, cli) => {
  const { io } = cli
  withSettings(withJson(program.command('standalone')), standaloneConfigSchema)
    .description(
      'run the API, engine and a worker in one process, with an embedded database and broker by default',
    )
    .action(async (flags: Flags) => {
      requireOperatorSystem('celeriac standalone')
      const { config, warnings } = await readSettings(standaloneConfigSchema, flags)
      const logger = serviceLogger('standalone', config.logLevel, flags['json'] === true)
      for (const warning of warnings) logger.warn({ warning }, 'configuration')
      const python = await preparePython(config.python, io)
      // With --json, this line would become a warning, and the worker logs its Python anyway.
      if (flags['json'] !== true) io.err(`using ${python}`)
      const { buildPlatform } = await import('../services/platform.ts')
      const { services, entrance } = await buildPlatform(config, logger)
      await run('standalone', services, logger, cli, () => {
        const { url, token, taskBroker } = entrance()
        if (flags['json'] === true)
          return printJsonLine(io, readyReport('standalone', url, { token_file: token.file }))
        io.out(`celeriac ${cliVersion} is ready at ${url}`)
        io.out(`  database: ${config.databaseUrl === null ? `PGlite in ${config.dataDir}` : 'PostgreSQL'}`)
        io.out(`  broker:   ${config.amqpUrl === null ? 'in memory' : 'RabbitMQ'}`)
        printTaskBroker(taskBroker, io)
        printToken(token, io)
        io.out('  stop with Ctrl-C')
        printConsole(createCheckedClient(url, token.token), io)
      })
      if (config.import.length > 0) endSoon()
    })

  withSettings(withJson(program.command('scheduler')), schedulerConfigSchema)
    .description('run a scheduler (API and engine) on RabbitMQ and PostgreSQL; you can run several')
    .action(async (flags: Flags) => {
      const { config, warnings, printable } = await readSettings(schedulerConfigSchema, flags)
      const logger = serviceLogger('scheduler', config.logLevel, flags['json'] === true)
      for (const warning of warnings) logger.warn({ warning }, 'configuration')
      logger.info({ config: printable }, 'scheduler is starting')
      closeNewFiles(config)
      const { buildTopology, createAmqpBroker, withoutCeleryQueue } = await import('@celeriac/broker')
      const { createPgStores, storeMeter } = await import('@celeriac/store')
      const { schedulerService } = await import('../services/scheduler-service.ts')
      const topology = buildTopology({ prefix: config.queuePrefix, executors: config.executors })
      const metrics = createMetrics()
      const { store, history, attentionStore } = createPgStores({
        url: config.databaseUrl,
        logger,
        onOperation: storeMeter(metrics),
      })
      const broker = createAmqpBroker({
        url: config.amqpUrl,
        heartbeatS: config.amqpHeartbeatS,
        topology: withoutCeleryQueue(topology),
        name: 'scheduler',
        logger,
      })
      const algorithms = await installedAlgorithms(config.algorithmsDir)
      const clock = createSteadyClock()
      const scheduler = schedulerService(config, {
        store,
        history,
        attentionStore,
        broker,
        topology,
        algorithms,
        logger,
        clock,
        metrics,
      })
      const services: Service[] = [
        dataDirectoryService(config, logger),
        scheduler.earlyServer,
        { name: 'store', start: () => store.start(), stop: () => store.stop() },
        { name: 'broker', start: () => broker.start(), stop: () => broker.stop() },
        scheduler,
      ]
      await run('scheduler', services, logger, cli, () => {
        const { url, token, taskBroker } = scheduler.entrance()
        if (flags['json'] === true)
          return printJsonLine(io, readyReport('scheduler', url, { token_file: token.file }))
        io.out(`scheduler is ready at ${url}`)
        printTaskBroker(taskBroker, io)
        printToken(token, io)
      })
    })

  withSettings(withJson(program.command('worker')), workerConfigSchema)
    .description(
      'run a worker for operators on RabbitMQ, or plain tasks on RabbitMQ or Redis; you can run several, on any machine',
    )
    .action(async (flags: Flags) => {
      const { config, warnings, printable } = await readWorkerSettings(flags)
      const logger = serviceLogger('worker', config.logLevel, flags['json'] === true)
      for (const warning of warnings) logger.warn({ warning }, 'configuration')
      logger.info({ config: printable }, 'worker is starting')
      closeNewFiles(config)
      const { startDistributedWorker } = await import('@celeriac/worker')
      // V8 would otherwise take asynchronous tasks for long-lived, and keep finished ones until a full collection.
      // A changed flag makes it reject a bundle's cached code, but a worker that imports tasks uses no bundle.
      if (config.import.length > 0) setFlagsFromString('--no-allocation-site-pretenuring')
      const shutdown = new AbortController()
      let worker: RunningWorker | null = null
      const service: Service = {
        name: 'worker',
        start: async () => {
          worker = await startDistributedWorker(config, {
            logger,
            version: cliVersion,
            onShutdown: () => shutdown.abort(),
          })
        },
        stop: async () => worker?.stop(),
        abort: async () => worker?.abort(),
      }
      const printReady = (): void => {
        const metrics = worker?.url ?? null
        if (flags['json'] === true)
          return printJsonLine(io, readyReport('worker', metrics, { name: worker?.nodeName ?? null }))
        io.out(
          `worker ${worker?.nodeName ?? ''} is ready${metrics === null ? '' : `, metrics at ${metrics}/metrics`}`,
        )
      }
      await run('worker', [service], logger, cli, printReady, shutdown.signal)
      endSoon()
    })

  withSettings(withJson(program.command('migrate')), migrateConfigSchema)
    .description('migrate the database to this version; safe to run repeatedly or concurrently')
    .option(
      '--status',
      'only show pending migrations, and whether this version can use the database as it is',
    )
    .option('--dry-run', 'the same as --status')
    .action(async (flags: Flags) => {
      const { config, warnings } = await readSettings(migrateConfigSchema, flags)
      for (const warning of warnings) io.err(`warning: ${warning}`)
      const { migrate, migrationStatus } = await import('@celeriac/store')
      const target =
        config.databaseUrl === null
          ? { dataDir: join(config.dataDir, 'pglite') }
          : { url: config.databaseUrl }
      if (flags['json'] !== true)
        io.err(`database: ${'url' in target ? hideUrlSecrets(target.url) : `embedded, in ${target.dataDir}`}`)
      if (flags['status'] === true || flags['dryRun'] === true) {
        const status = await migrationStatus(target)
        if (flags['json'] === true) printJson(io, status)
        else
          io.out(
            `${status.state}: ${status.applied.length} applied, ${pendingText(status)}${aheadText(status)}`,
          )
        return
      }
      const applied = await migrate(target)
      printResult(io, flags, { applied }, () =>
        applied.length === 0 ? 'the database is up to date' : `migrated: ${applied.join(', ')}`,
      )
    })

  backupCommands(program, cli)
}

/** What modules of tasks have left open (connections, timers) does not keep the process when its worker has stopped. */
const endSoon = (): void => void setTimeout(() => process.exit(), 1_000).unref()

/** See `readySchema` of `json-output.ts`. */
const readyReport = (
  service: string,
  url: string | null,
  more: { name?: string | null; token_file?: string | null },
) => ({
  service,
  version: cliVersion,
  url,
  name: null,
  token_file: null,
  ...more,
})

async function run(
  name: string,
  services: readonly Service[],
  logger: Logger,
  cli: Cli,
  onStarted: () => void,
  shutdown?: AbortSignal,
): Promise<void> {
  tolerateLostTerminal()
  const tracing = await startTracing(name, cliVersion, processEnv(), logger)
  const outcome = await runServices(services, { logger, onStarted, shutdown, ignoresHangUp: isUnderNohup() })
  // The exporter would keep the process alive while it retries a collector that is unreachable.
  if (outcome === 'stopped' && (await tracing?.stop()) === false) endSoon()
  if (outcome === 'aborted') cli.end('interrupted')
}

/** The platform is up whatever becomes of this line. */
function printConsole(client: Client, io: Io): void {
  // The link signs in as admin, so it must not end up in a log file.
  if (!io.isTty) return io.out(`console: ${client.server} (for a sign-in link, run: celeriac console)`)
  consoleLink(client).then(
    ({ url }) => io.out(`console, signed in once (later: celeriac console): ${url}`),
    () => io.out(`console: ${client.server}`),
  )
}

function printTaskBroker(state: string | null, io: Io): void {
  if (state === 'ok') io.out('  task broker: connected')
  else if (state !== null)
    io.out(
      `  task broker: ${state}; plain tasks are not recorded or scheduled until that changes (see the log)`,
    )
}

function printToken(token: AdminToken, io: Io): void {
  if (token.file === null) return
  io.out(token.isNew ? `  admin token: written to ${token.file}` : `  admin token: in ${token.file}`)
}

const pendingText = ({ pending }: MigrationStatus): string =>
  pending.length === 0
    ? 'none pending'
    : `pending: ${pending.map(({ name, kind }) => `${name} (${kind})`).join(', ')}`

/** Migrations of newer versions, and whether this one may go on with them. */
const aheadText = ({ unknown, breaking }: MigrationStatus): string =>
  unknown.length === 0
    ? ''
    : `; ahead of this version: ${unknown
        .map(
          (name) =>
            `${name} (${breaking.includes(name) ? 'breaking: this version is refused' : 'compatible'})`,
        )
        .join(', ')}`

const withOptionalBroker = {
  ...workerConfigSchema,
  amqpUrl: optionalSetting({ type: brokerUrlSetting(), env: 'CELERIAC_AMQP_URL', description: 'RabbitMQ.' }),
}

/** Reads a worker's settings. RabbitMQ may be missing if there is a task broker, or an application that can name one. */
async function readWorkerSettings(flags: Readonly<Record<string, unknown>>) {
  const loaded = await readSettings(withOptionalBroker, flags)
  if (loaded.config.import.length === 0 && loaded.config.brokerUrl === null)
    return readSettings(workerConfigSchema, flags)
  return { ...loaded, config: { ...loaded.config, brokerUrl: chosenBrokerUrl(loaded) } }
}
