import { Celeriac, type CeleriacOptions } from '@celeriac/tasks'
import { requireBrokerUrl, taskClientConfigSchema } from '../broker-config.ts'
import { readSettings } from '../config.ts'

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
