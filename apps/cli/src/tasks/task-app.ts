import { Celeriac, type CeleriacOptions } from '@celeriac/tasks'
import { chosenBrokerUrl, requireBrokerUrl, taskClientConfigSchema } from '../broker-config.ts'
import { usageFault } from '../cli-fault.ts'
import { readSettings } from '../config.ts'
import { journalConfigSchema } from './call-source.ts'
import { importApp } from './import-app.ts'

export const storeConfigSchema = {
  ...taskClientConfigSchema,
  import: {
    ...journalConfigSchema.import,
    description: 'Modules that export your application, in place of its URLs.',
  },
  resultBackend: {
    ...journalConfigSchema.resultBackend,
    description: "The workers' Redis or PostgreSQL; default: the broker if it is Redis.",
  },
} as const

/** Lets `work` talk to the workers that flags, environment or file name, and disconnects. */
export async function withTaskApp<Result>(
  flags: Readonly<Record<string, unknown>>,
  work: (app: Celeriac) => Promise<Result>,
): Promise<Result> {
  const loaded = await readSettings(taskClientConfigSchema, flags)
  return withApp(
    { broker: requireBrokerUrl(loaded), prefix: loaded.config.queuePrefix, backend: 'disabled://' },
    work,
  )
}

/** As `withTaskApp`, but `work` also reaches the application's store. */
export async function withStoreApp<Result>(
  flags: Readonly<Record<string, unknown>>,
  work: (app: Celeriac) => Promise<Result>,
): Promise<Result> {
  const loaded = await readSettings(storeConfigSchema, flags)
  const { config, origins } = loaded
  const hasBroker = (chosenBrokerUrl(loaded) ?? config.amqpUrl) !== null
  // CELERIAC_IMPORT may be meant for a worker, so it does not override a broker's URL.
  if (config.import.length === 0 || (hasBroker && origins.import !== 'flag')) {
    const backend = config.resultBackend ?? 'disabled://'
    return withApp({ broker: requireBrokerUrl(loaded), prefix: config.queuePrefix, backend }, work)
  }
  if ([origins.brokerUrl, origins.amqpUrl, origins.resultBackend].includes('flag'))
    throw usageFault('the application of --import has its own URLs; give either it or the URLs')
  const app = (await importApp(config.import)).exported as Celeriac
  try {
    return await work(app)
  } finally {
    await app.stop()
  }
}

export async function withApp<Result>(
  options: CeleriacOptions,
  work: (app: Celeriac) => Promise<Result>,
): Promise<Result> {
  const app = new Celeriac({ name: 'celeriac-cli', ...options })
  try {
    return await work(app)
  } finally {
    await app.stop()
  }
}
