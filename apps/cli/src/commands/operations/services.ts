import type { Client } from '@celeriac/client'
import { createMetrics, createSteadyClock, type Service } from '@celeriac/runtime'
import type { AdminToken } from '@celeriac/scheduler'
import { schedulerConfigSchema } from '@celeriac/scheduler/config'
import { requireOperatorSystem } from '@celeriac/runtime/system'
import { printJsonLine, type AddCommands } from '../../cli.ts'
import { createCheckedClient } from '../../client/api-client.ts'
import { onDemandName } from '../../client/installation.ts'
import { readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import { installedAlgorithms } from '../../installed-algorithms.ts'
import type { Io } from '../../io.ts'
import { backupCommands } from './backup.ts'
import { consoleLink } from '../accounts/console.ts'
import { migrateCommand } from './migrate.ts'
import { workerCommand } from '../workers/worker.ts'
import { closeNewFiles, dataDirectoryService } from '../../services/data-directory.ts'
import { prepareOrDeferPython } from '../../services/prepare-python.ts'
import { serviceLogger } from '../../services/process-logger.ts'
import { endSoon, readyNote, readyReport, runUntilStopped } from '../../services/run-until-stopped.ts'
import { loadTsxIfNeeded } from '../../services/typescript-loader.ts'
import { standaloneConfigSchema } from '../../services/standalone-config.ts'
import { cliVersion } from '../../version.ts'

type Flags = Readonly<Record<string, unknown>>

/**
 * Each command loads what it runs when it runs: database, broker and web server take half a second of processor time, and
 * help, a migration or a worker need no more than a part of them.
 */
export const serviceCommands: AddCommands = (program, cli) => {
  const { io } = cli
  defineCommand(program, 'standalone', { group: 'Services', jsonLines: 'ready' })
    .description(
      'run the API, engine and a worker in one process, with an embedded database and broker by default',
    )
    .firstScreen(7, 'start the whole platform on this machine')
    .synonyms('start', 'serve', 'server', 'up', 'dev')
    .commonOptions(
      '--http-port',
      '--http-host',
      '--data-dir',
      '--concurrency',
      '--import',
      '--python',
      '--log-level',
      '--config',
    )
    .examples('celeriac standalone', 'celeriac standalone --http-port 9000 -c 4')
    .jsonNote(readyNote)
    .settings(standaloneConfigSchema)
    .action(async (flags: Flags) => {
      requireOperatorSystem('celeriac standalone')
      const { config, warnings } = await readSettings(standaloneConfigSchema, flags)
      const { describeCreation, serveOnDemand, waitForTurn } = await import('../../services/on-demand.ts')
      if (process.argv0 === onDemandName) return serveOnDemand(config, flags, cli)
      await loadTsxIfNeeded(config.import)
      const logger = serviceLogger('standalone', config.logLevel, flags['json'] === true)
      for (const warning of warnings) logger.warn({ warning }, 'configuration')
      const { note, deferredPython } = await prepareOrDeferPython(config, io)
      // With --json, this line would become a warning, and the worker logs its Python anyway.
      if (flags['json'] !== true) io.err(note)
      const { buildPlatform } = await import('../../services/platform.ts')
      const { services, entrance } = await buildPlatform({ ...config, deferredPython }, logger)
      const endTurn = config.databaseUrl === null ? await waitForTurn(config.dataDir, io) : undefined
      const creation = describeCreation(config)
      const announce = (): void => {
        void endTurn?.()
        const { url, token, taskBroker } = entrance()
        if (flags['json'] === true)
          return printJsonLine(io, readyReport('standalone', url, { token_file: token.file }))
        io.out(`celeriac ${cliVersion} is ready at ${url}`)
        if (creation !== null) io.out(`  ${creation}`)
        io.out(`  database: ${config.databaseUrl === null ? `PGlite in ${config.dataDir}` : 'PostgreSQL'}`)
        io.out(`  broker:   ${config.amqpUrl === null ? 'in memory' : 'RabbitMQ'}`)
        printTaskBroker(taskBroker, io)
        printToken(token, io)
        io.out('  stop with Ctrl-C')
        printConsole(createCheckedClient(url, token.token), io)
      }
      try {
        await runUntilStopped('standalone', services, logger, cli, announce)
      } finally {
        await endTurn?.()
      }
      if (config.import.length > 0) endSoon()
    })

  defineCommand(program, 'scheduler', { group: 'Services', jsonLines: 'ready' })
    .description('run a scheduler (API and engine) on RabbitMQ and PostgreSQL; you can run several')
    .synonyms('beat')
    .commonOptions(
      '--amqp-url',
      '--database-url',
      '--artifact-url',
      '--http-port',
      '--http-host',
      '--log-level',
      '--config',
    )
    .examples(
      'celeriac scheduler --amqp-url amqp://guest:guest@rabbit:5672 --database-url postgres://celeriac@postgres:5432/celeriac',
      'CELERIAC_CONFIG=/etc/celeriac.json celeriac scheduler',
    )
    .jsonNote(readyNote)
    .settings(schedulerConfigSchema)
    .action(async (flags: Flags) => {
      const { config, warnings, printable } = await readSettings(schedulerConfigSchema, flags)
      const logger = serviceLogger('scheduler', config.logLevel, flags['json'] === true)
      for (const warning of warnings) logger.warn({ warning }, 'configuration')
      logger.info({ config: printable }, 'scheduler is starting')
      closeNewFiles(config)
      const { buildTopology, createAmqpBroker, withoutCeleryQueue } = await import('@celeriac/broker')
      const { createPgStores, storeMeter } = await import('@celeriac/store')
      const { schedulerService } = await import('../../services/scheduler-service.ts')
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
      await runUntilStopped('scheduler', services, logger, cli, () => {
        const { url, token, taskBroker } = scheduler.entrance()
        if (flags['json'] === true)
          return printJsonLine(io, readyReport('scheduler', url, { token_file: token.file }))
        io.out(`scheduler is ready at ${url}`)
        printTaskBroker(taskBroker, io)
        printToken(token, io)
      })
    })

  workerCommand(program, cli)
  migrateCommand(program, cli)
  backupCommands(program, cli)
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
