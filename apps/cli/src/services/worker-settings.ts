import { brokerUrlSetting, optionalSetting } from '@celeriac/runtime/config'
import { workerConfigSchema } from '@celeriac/worker/config'
import { readSettings } from '../config.ts'

const withOptionalBroker = {
  ...workerConfigSchema,
  amqpUrl: optionalSetting({ type: brokerUrlSetting(), env: 'CELERIAC_AMQP_URL', description: 'RabbitMQ.' }),
}

/** Reads a worker's settings. With `--import` the broker may be missing, because the application can name it. */
export async function readWorkerSettings(flags: Readonly<Record<string, unknown>>) {
  const loaded = await readSettings(withOptionalBroker, flags).catch(() => null)
  return loaded !== null && loaded.config.import.length > 0 ? loaded : readSettings(workerConfigSchema, flags)
}
