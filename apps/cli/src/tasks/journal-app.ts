import { buildTopology, createBroker } from '@celeriac/broker'
import type { TaskCallView } from '@celeriac/contracts/http'
import { FailureList, readRecord, toCallView } from '@celeriac/queue/failures'
import { silentLogger, systemClock } from '@celeriac/runtime'
import type { LoadedConfig } from '@celeriac/runtime/config'
import {
  Celeriac,
  describeDurableCall,
  emitEvent,
  type DurableCallDescription,
  type TaskValue,
} from '@celeriac/tasks'
import { chosenBrokerUrl, requireBrokerUrl, type callConfigSchema } from '../broker-config.ts'
import { CliFault, usageFault } from '../cli-fault.ts'
import { importApp } from './import-app.ts'

type Settings = LoadedConfig<typeof callConfigSchema> & {
  readonly config: { readonly import: readonly string[] }
}

/** An application as the `task` commands reach it without a scheduler. */
export interface JournalApp {
  /** Says which store is read. */
  readonly source: string
  readonly failures: FailureList
  readonly calls: Pick<Celeriac, 'findCall' | 'waiting'>
  findFailure(id: string): Promise<TaskCallView | null>
  describe(id: string): Promise<DurableCallDescription | null>
  emit(event: string, value: TaskValue): Promise<boolean>
  stop(): Promise<void>
}

export async function openJournalApp(settings: Settings): Promise<JournalApp> {
  const app = await loadApp(settings)
  const { limits, codec, broker: own } = await app.forWorker()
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
  const failures = new FailureList({
    journal,
    clock: systemClock,
    logger: silentLogger(),
    prefix,
    signer: codec.signer,
    replyTo: null,
    broker,
  })
  const isGuessed = settings.config.import.length === 0 && settings.config.resultBackend === null
  return {
    source:
      journal.label +
      (isGuessed ? '; if the workers use another store, name it with --result-backend or --import' : ''),
    failures,
    calls: app,
    findFailure: (id) => failures.find(id).then((found) => (found ? toCallView(readRecord(found)) : null)),
    describe: (id) => describeDurableCall(journal, id),
    emit: (event, value) => emitEvent(journal, event, value),
    stop: async () => void (await Promise.all([app.stop(), adapter.stop()])),
  }
}

async function loadApp(settings: Settings): Promise<Celeriac> {
  const { import: modules, amqpUrl, queuePrefix: prefix, resultBackend } = settings.config
  const { origins } = settings
  const hasUrlFlag = [origins.brokerUrl, origins.amqpUrl, origins.resultBackend].includes('flag')
  if (modules.length > 0 && hasUrlFlag)
    throw usageFault(
      'the application of --import or CELERIAC_IMPORT has its own URLs; give either it or the URLs',
    )
  if (modules.length > 0) return (await importApp(modules)).exported as Celeriac
  const broker = chosenBrokerUrl(settings) ?? amqpUrl
  if (broker === null)
    throw usageFault('name your application with --import ./tasks.mjs, or its broker with --broker-url')
  return new Celeriac({
    broker,
    prefix,
    ...(resultBackend !== null && { backend: resultBackend }),
  })
}
