import { Celeriac } from 'celeriac'
import { Redis } from 'ioredis'
import { z } from 'zod'

/** The variables that `python/client_tasks.py` takes too. */
const environment = z
  .object({
    TEST_AMQP_URL: z.string().default(''),
    CELERIAC_TEST_BROKER_URL: z.string().optional(),
    TEST_REDIS_URL: z.string(),
    CELERIAC_TEST_PREFIX: z.string(),
    CELERIAC_TEST_BACKEND: z.string(),
    CELERIAC_TEST_KEY_PREFIX: z.string(),
  })
  // oxlint-disable-next-line node/no-process-env -- the configuration of this program
  .parse(process.env)

const { CELERIAC_TEST_PREFIX: prefix, CELERIAC_TEST_KEY_PREFIX: keyPrefix } = environment
const backend = environment.CELERIAC_TEST_BACKEND
const broker = environment.CELERIAC_TEST_BROKER_URL ?? environment.TEST_AMQP_URL

/** The application that Celery's clients call in these tests. */
export const app = new Celeriac({
  broker,
  backend,
  prefix,
  delayQueueType: 'classic',
  // The tests compare the errors of unknown tasks and wrong arguments with Celery's.
  waitForNewerWorker: 0,
  queues: broker.startsWith('amqp') ? [{ name: `${prefix}urgent`, maxPriority: 10 }] : [],
  accept: ['json', 'msgpack', 'yaml'],
  ...(/^(redis|sentinel)/.test(backend) ? { keyPrefix } : {}),
})

let connection: Redis | null = null

/** Where tasks leave what the test shall see of their effects. */
export const effects = (): Redis =>
  (connection ??= new Redis(environment.TEST_REDIS_URL, { keyPrefix, lazyConnect: false }))
