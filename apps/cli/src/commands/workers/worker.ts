import type { Service } from '@celeriac/runtime'
import { brokerUrlSetting, optionalSetting } from '@celeriac/runtime/config'
import { workerConfigSchema } from '@celeriac/worker/config'
import type { RunningWorker } from '@celeriac/worker/start'
import { resolve } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { chosenBrokerUrl } from '../../broker-config.ts'
import { printJsonLine, type AddCommands } from '../../cli.ts'
import { processEnv, readSettings } from '../../config.ts'
import { defineCommand } from '../../define-command.ts'
import { closeNewFiles } from '../../services/data-directory.ts'
import { serviceLogger } from '../../services/process-logger.ts'
import { endSoon, readyNote, readyReport, runUntilStopped } from '../../services/run-until-stopped.ts'
import { loadTsxIfNeeded } from '../../services/typescript-loader.ts'
import { runWatched } from '../../services/watch-mode.ts'
import { cliVersion } from '../../version.ts'
import { enterDaemonSettings, holdPidFile } from './celery-daemon.ts'
import {
  addCeleryFlags,
  findCeleryApp,
  toCeleryOptions,
  toCeleryVariables,
  withoutCeleryValues,
} from './celery-flags.ts'
import { CeleryService } from './celery-service.ts'

/** Celery waits for running tasks without a limit, and a task that is acknowledged early cannot be handed back. */
const warmShutdownS = 604_800

type Flags = Readonly<Record<string, unknown>>

export const workerCommand: AddCommands = (program, cli) => {
  const { io } = cli
  addCeleryFlags(defineCommand(program, 'worker', { group: 'Services', jsonLines: 'ready' }))
    .description(
      'run a worker for operators on RabbitMQ, or plain tasks on RabbitMQ or Redis; you can run several, on any machine',
    )
    .firstScreen(9, 'start a worker for your tasks')
    .commonOptions(
      '--import',
      '--app',
      '--broker-url',
      '--amqp-url',
      '--queues',
      '--concurrency',
      '--pool',
      '--watch',
      '--http-port',
      '--log-level',
    )
    .examples(
      'celeriac worker --import ./tasks.mjs',
      'celeriac worker -A proj',
      'celeriac worker -c 8 -Q local',
    )
    .jsonNote(readyNote)
    .settings(workerConfigSchema)
    .option('--watch', 'restart when a file that the worker has loaded changes; for development')
    .action(async (flags: Flags) => {
      const app = findCeleryApp(flags)
      const workdir = typeof flags['workdir'] === 'string' ? resolve(flags['workdir']) : null
      if (app !== null) enterDaemonSettings(flags)
      const loaded = await (app === null
        ? readWorkerSettings(flags)
        : readSettings(withOptionalBroker, withoutCeleryValues(flags)))
      const { config, warnings, printable, origins } = loaded
      if (flags['watch'] === true) return cli.end((await runWatched()) ? 'ok' : 'internal')
      await loadTsxIfNeeded(config.import)
      const logger = serviceLogger('worker', config.logLevel, flags['json'] === true)
      for (const warning of warnings) logger.warn({ warning }, 'configuration')
      const celery =
        app === null
          ? null
          : {
              app,
              env: { ...processEnv(), ...toCeleryVariables(flags) },
              options: toCeleryOptions(flags, config, origins),
              keepsOutputClean: flags['json'] === true,
            }
      if (celery !== null && flags['dryRun'] === true) {
        const { checkCeleryApp } = await import('@celeriac/worker/celery')
        const { nodeName: name, tasks, queues } = await checkCeleryApp(config, celery, logger)
        if (flags['json'] === true) return printJsonLine(io, readyReport('worker', null, { name }))
        return io.out(`worker ${name} can run ${tasks} tasks from ${queues.join(', ')}; nothing was consumed`)
      }
      holdPidFile(flags)
      // With -A, the application's settings replace most of these.
      logger.info(app === null ? { config: printable } : { app }, 'worker is starting')
      // A Python application's files, such as uploads that a web server reads, keep the modes that they had with Celery.
      if (app === null) closeNewFiles(config)
      const { startDistributedWorker } = await import('@celeriac/worker/start')
      // V8 would otherwise take asynchronous tasks for long-lived, and keep finished ones until a full collection.
      // A changed flag makes it reject a bundle's cached code, but a worker that imports tasks uses no bundle.
      if (config.import.length > 0) setFlagsFromString('--no-allocation-site-pretenuring')
      const options = { logger, version: cliVersion, triesNextPorts: origins.httpPort === 'default' }
      const shutdown = new AbortController()
      const createService = (): Service & { worker: RunningWorker | null } => ({
        name: 'worker',
        worker: null,
        async start() {
          this.worker = await startDistributedWorker(config, {
            ...options,
            onShutdown: () => shutdown.abort(),
          })
        },
        stop: async () => service.worker?.stop(),
        abort: async () => service.worker?.abort(),
      })
      const onLoss = (): void => cli.end('runFailed')
      const celeryService: CeleryService | null =
        celery &&
        new CeleryService({
          logger,
          onLoss,
          remapsTermTo: celery.env['REMAP_SIGTERM'],
          start: async ({ isRestart, ...controls }) => {
            const { startCeleryWorker } = await import('@celeriac/worker/celery')
            // The folder may be a link to the current release.
            if (isRestart && workdir !== null) process.chdir(workdir)
            const drainTimeoutS = origins.drainTimeoutS === 'default' ? warmShutdownS : config.drainTimeoutS
            const command = isRestart ? { ...celery, options: { ...celery.options, purge: false } } : celery
            return startCeleryWorker({ ...config, drainTimeoutS }, command, {
              ...options,
              ...controls,
              onLoss,
              onShutdown: () => celeryService?.stopWarm(),
              overridesHeartbeat: origins.amqpHeartbeatS !== 'default',
            })
          },
        })
      const service = celeryService ?? createService()
      const printReady = (): void => {
        const { worker } = service
        const metrics = worker?.url ?? null
        if (flags['json'] === true)
          return printJsonLine(io, readyReport('worker', metrics, { name: worker?.nodeName ?? null }))
        io.out(
          `worker ${worker?.nodeName ?? ''} is ready${metrics === null ? '' : `, metrics at ${metrics}/metrics`}`,
        )
      }
      await runUntilStopped(
        'worker',
        [service],
        logger,
        cli,
        printReady,
        shutdown.signal,
        celeryService?.signals,
      )
      endSoon()
    })
}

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
