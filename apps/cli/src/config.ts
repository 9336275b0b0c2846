import { AppError } from '@celeriac/core'
import {
  loadConfig,
  optionalSetting,
  readConfigFile,
  redisSchemes,
  serviceSettings,
  setting,
  taskBrokerUrlSetting,
  textSetting,
  urlListSetting,
  urlSetting,
} from '@celeriac/runtime/config'
import type { ConfigSchema, LoadedConfig } from '@celeriac/runtime/config'

/** Settings of commands that talk to a server; `docs/reference/configuration.md` lists them (test-synced). */
export const clientConfigSchema = {
  server: setting({
    type: urlSetting(['http', 'https']),
    env: 'CELERIAC_SERVER',
    default: 'http://127.0.0.1:8780',
    description: 'Address of the scheduler.',
  }),
  context: optionalSetting({
    type: textSetting(),
    env: 'CELERIAC_CONTEXT',
    description: 'Name of a server, from `celeriac context add`; default: the current context.',
  }),
  token: optionalSetting({
    type: textSetting(),
    env: 'CELERIAC_API_TOKEN',
    secret: true,
    description:
      'API token; default: your login or, for a server on this machine, the `token` file in the data directory.',
  }),
  dataDir: setting({
    type: textSetting(),
    env: 'CELERIAC_DATA_DIR',
    default: '.celeriac',
    description: 'Data directory of a scheduler on this machine.',
  }),
} as const

/** Settings of commands that work only on RabbitMQ. */
export const amqpClientConfigSchema = {
  amqpUrl: { ...serviceSettings.amqpUrl, description: 'RabbitMQ that the workers use.' },
  queuePrefix: serviceSettings.queuePrefix,
} as const

/** Settings of commands that talk to workers over the broker, those of Python Celery among them. */
export const taskClientConfigSchema = {
  brokerUrl: optionalSetting({
    type: taskBrokerUrlSetting(),
    env: 'CELERIAC_TASK_BROKER_URL',
    description: 'Broker of plain tasks, Redis or RabbitMQ; default: --amqp-url.',
  }),
  amqpUrl: optionalSetting(amqpClientConfigSchema.amqpUrl),
  queuePrefix: serviceSettings.queuePrefix,
} as const

/** Of `call`, which may wait for a result. */
export const callConfigSchema = {
  ...taskClientConfigSchema,
  resultBackend: optionalSetting({
    type: urlListSetting([
      'rpc',
      ...redisSchemes,
      'postgres',
      'postgresql',
      'django+postgres',
      'django+postgresql',
    ]),
    env: 'CELERIAC_RESULT_BACKEND',
    secret: true,
    description:
      'Result backend of the worker: rpc://, redis://, postgres:// or django+postgres://; default with --wait: the broker if it is Redis, otherwise rpc://.',
  }),
} as const

/** The environment, read in this one place. */
export const processEnv = (): Readonly<Record<string, string | undefined>> => process.env

/** Loads settings from flags, environment and the file that `--config` or CELERIAC_CONFIG names. */
export async function readSettings<const S extends ConfigSchema>(
  schema: S,
  flags: Readonly<Record<string, unknown>>,
): Promise<LoadedConfig<S>> {
  const env = processEnv()
  const named = flags['config'] ?? env['CELERIAC_CONFIG']
  const file = typeof named === 'string' && named !== '' ? await readConfigFile(named) : undefined
  return loadConfig(schema, { flags, env, ...(file === undefined ? {} : { file }) })
}

type BrokerSettings = Pick<typeof taskClientConfigSchema, 'amqpUrl' | 'brokerUrl'>

/** The task broker that the settings name, if any. The flag `--amqp-url` takes precedence over a variable or a file. */
export const chosenBrokerUrl = ({
  config,
  origins,
}: Pick<LoadedConfig<BrokerSettings>, 'config' | 'origins'>): string | null =>
  origins.amqpUrl === 'flag' && origins.brokerUrl !== 'flag' ? config.amqpUrl : config.brokerUrl

/** The broker of a command that talks to workers. @throws AppError CONFIG_INVALID if there is none */
export function requireBrokerUrl(loaded: Parameters<typeof chosenBrokerUrl>[0]): string {
  const url = chosenBrokerUrl(loaded) ?? loaded.config.amqpUrl
  if (url !== null) return url
  const message =
    'is required: RabbitMQ that the workers use. For Redis, set CELERIAC_TASK_BROKER_URL or --broker-url.'
  throw new AppError('CONFIG_INVALID', 'the configuration is invalid', {
    details: { problems: [{ setting: 'amqpUrl', source: 'CELERIAC_AMQP_URL', message }] },
  })
}
