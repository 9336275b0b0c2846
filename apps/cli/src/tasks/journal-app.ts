import { buildTopology, createBroker } from '@celeriac/broker'
import { FailureList } from '@celeriac/queue/failures'
import { silentLogger, systemClock } from '@celeriac/runtime'
import type { LoadedConfig } from '@celeriac/runtime/config'
import { Celeriac, loadTaskApp, type TaskApp } from '@celeriac/tasks'
import { chosenBrokerUrl, requireBrokerUrl, type callConfigSchema } from '../broker-config.ts'
import { CliFault, usageFault } from '../cli-fault.ts'

type Settings = LoadedConfig<typeof callConfigSchema> & {
  readonly config: { readonly import: readonly string[] }
}

/** An application as the `task` commands reach it without a scheduler. */
export interface JournalApp {
  readonly journal: NonNullable<TaskApp['limits']>['journal']
  readonly failures: FailureList
  stop(): Promise<void>
}

export async function openJournalApp(settings: Settings): Promise<JournalApp> {
  const { limits, codec, broker: own } = await loadApp(settings)
  if (limits?.journal.isAvailable !== true || limits.journal.inMemory !== null)
    throw new CliFault('config', 'this application has no store for failures, steps and events', {
      hint: 'give it a redis:// or postgres:// backend or limitStore, and name it with --import or --result-backend',
    })
  const { journal } = limits
  const { url, prefix } = own ?? { url: requireBrokerUrl(settings), prefix: settings.config.queuePrefix }
  const topology = { ...buildTopology({ prefix }), exchanges: [], queues: [], bindings: [] }
  const adapter = createBroker({ url, topology, name: 'celeriac-cli', logger: silentLogger() })
  let started: Promise<typeof adapter> | undefined
  const broker = (): Promise<typeof adapter> => (started ??= adapter.start().then(() => adapter))
  return {
    journal,
    failures: new FailureList({
      journal,
      clock: systemClock,
      prefix,
      signer: codec.signer,
      replyTo: null,
      broker,
    }),
    stop: async () => void (await Promise.all([journal.stop(), adapter.stop()])),
  }
}

function loadApp(settings: Settings): Promise<TaskApp> {
  const { import: modules, amqpUrl, queuePrefix: prefix, resultBackend } = settings.config
  const { origins } = settings
  const hasUrlFlag = [origins.brokerUrl, origins.amqpUrl, origins.resultBackend].includes('flag')
  if (modules.length > 0 && hasUrlFlag)
    throw usageFault(
      'the application of --import or CELERIAC_IMPORT has its own URLs; give either it or the URLs',
    )
  if (modules.length > 0) return loadTaskApp(modules)
  const broker = chosenBrokerUrl(settings) ?? amqpUrl
  if (broker === null)
    throw usageFault('name your application with --import ./tasks.mjs, or its broker with --broker-url')
  return new Celeriac({
    broker,
    prefix,
    ...(resultBackend !== null && { backend: resultBackend }),
  }).forWorker()
}
