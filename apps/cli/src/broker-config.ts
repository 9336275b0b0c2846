/** Settings of the commands that talk to a broker. The other commands start faster without the settings of services. */
import { AppError } from '@celeriac/core'
import {
  optionalSetting,
  redisSchemes,
  serviceSettings,
  taskBrokerUrlSetting,
  urlListSetting,
  type LoadedConfig,
} from '@celeriac/runtime/config'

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

/** Settings of `celeriac call`, which needs a result backend to wait for a result. */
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
