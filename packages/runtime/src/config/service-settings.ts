import { z } from 'zod'
import { logLevels } from '../log-levels.ts'
import { optionalSetting, setting } from './config-schema.ts'
import {
  artifactUrlSetting,
  choiceSetting,
  expectSchemes,
  findUrlFault,
  integerSetting,
  listSetting,
  queuePrefixSetting,
  textSetting,
} from './setting-types.ts'
import { splitBrokerUrls } from './url-secrets.ts'

export const redisSchemes = ['redis', 'rediss', 'redis+socket', 'sentinel'] as const

export const memoryBrokerAdvice =
  'is memory://, which no other process can reach: call and run the tasks in one program with app.worker(), or use RabbitMQ or Redis'

const findMemoryFault = (url: unknown): string | null => (url === 'memory://' ? memoryBrokerAdvice : null)

/** One AMQP URL, or a failover list of them. */
export const brokerUrlSetting = (): z.ZodType<string> =>
  urlListSetting(['amqp', 'amqps'], ({ input }) =>
    urlListSetting(redisSchemes).safeParse(input).success
      ? 'must be a RabbitMQ URL, because Redis carries only plain tasks: set CELERIAC_TASK_BROKER_URL for those'
      : (findMemoryFault(input) ?? 'must be a URL that starts with amqp:// or amqps://'),
  )

/** The broker of plain tasks, which may also be Redis. */
export function taskBrokerUrlSetting(): z.ZodType<string> {
  const schemes = ['amqp', 'amqps', ...redisSchemes]
  return urlListSetting(schemes, ({ input }) => findMemoryFault(input) ?? expectSchemes(schemes))
}

/** One URL, or several separated by semicolons. */
export function urlListSetting(
  schemes: readonly string[],
  error: (issue: { readonly input: unknown }) => string = () => expectSchemes(schemes),
): z.ZodType<string> {
  return z
    .string()
    .trim()
    .superRefine((text, context) => {
      const faults = splitBrokerUrls(text).map((each) =>
        findUrlFault(each, schemes, () => error({ input: text })),
      )
      const fault = faults.find((each) => each !== null)
      if (fault !== undefined) context.addIssue(fault)
    })
}

/** Settings that schedulers and workers share: what must agree between the services of one installation. */
export const serviceSettings = {
  amqpUrl: setting({
    type: brokerUrlSetting(),
    env: 'CELERIAC_AMQP_URL',
    description:
      'RabbitMQ; separate several URLs with semicolons for failover. Without it only `celeriac standalone` runs, with its broker in memory.',
  }),
  amqpHeartbeatS: setting({
    type: integerSetting({ min: 0, max: 60 }),
    env: 'CELERIAC_AMQP_HEARTBEAT_S',
    default: 1,
    description:
      'Seconds between heartbeats on RabbitMQ connections. Messages held by a frozen or disconnected service are redelivered after two to three intervals, but a worker of plain tasks gets at least 45 seconds. The publishing connection uses at least 5. 0 disables heartbeats; a `heartbeat` in the URL takes precedence.',
  }),
  queuePrefix: setting({
    type: queuePrefixSetting(),
    env: 'CELERIAC_QUEUE_PREFIX',
    default: '',
    description: 'Prefix for all queue and exchange names, so that installations can share a broker.',
  }),
  dataDir: setting({
    type: textSetting(),
    env: 'CELERIAC_DATA_DIR',
    default: '.celeriac',
    description: 'Directory of the embedded database, the artifacts and the admin token.',
  }),
  artifactUrl: optionalSetting({
    type: artifactUrlSetting(),
    env: 'CELERIAC_ARTIFACT_URL',
    description:
      'Root of artifacts, logs and data sets, the same for all services: `file:///path` or `s3://bucket/prefix`; default: `artifacts` in the data directory.',
  }),
  minFreeDiskMib: setting({
    type: integerSetting({ min: 0, max: 1_073_741_824 }),
    env: 'CELERIAC_MIN_FREE_DISK',
    default: 256,
    description:
      'Minimum free space for artifacts, in MiB. Below it, workers stop taking operators and schedulers refuse new work until space is freed; 0 disables the check.',
  }),
  algorithmsDir: optionalSetting({
    type: textSetting(),
    env: 'CELERIAC_ALGORITHMS_DIR',
    description:
      'Directories (separated as in PATH) with custom algorithms, in addition to the built-in ones.',
  }),
  executors: setting({
    type: listSetting(),
    env: 'CELERIAC_EXECUTORS',
    default: [],
    description: 'Names of custom executors, separated by commas, the same for all services.',
  }),
  httpHost: setting({
    type: textSetting(),
    env: 'CELERIAC_HTTP_HOST',
    default: '127.0.0.1',
    description: 'Address that the HTTP server listens on.',
  }),
  logLevel: setting({
    type: choiceSetting(logLevels),
    env: 'CELERIAC_LOG_LEVEL',
    default: 'info',
    description: 'Minimum log level.',
  }),
} as const

/** The port of a service's HTTP interface. */
export const httpPortSetting = (port: number) =>
  setting({
    type: integerSetting({ min: 0, max: 65_535 }),
    env: 'CELERIAC_HTTP_PORT',
    default: port,
    description: 'Port that the HTTP server listens on; 0 picks a free port.',
  })
