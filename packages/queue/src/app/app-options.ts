import { checkRedisQueues, isRedisUrl, redisSchemes } from '@celeriac/broker'
import { serializerNames, type MessageCodecOptions } from '@celeriac/celery'
import {
  AppError,
  maxTtlMs,
  messageOf,
  type Broker,
  type Clock,
  type ExchangeSpec,
  type QueueSpec,
  type Declaration,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { z } from 'zod'
import { historyOptionsSchema, type HistoryOptions } from '../history/history-options.ts'
import { outboxSchema, type OutboxOptions } from '../outbox/outbox.ts'
import type { OpenResultStore } from '../result/backend-from-url.ts'
import { limitStoreSchemas, taskLimitSchemas, type LimitStoreOptions } from '../limits/limit-options.ts'
import type { ResultBackend } from '../result/result-backend.ts'
import { taskScheduleSchema } from '../schedules/task-schedule.ts'
import { tasksPerSecond } from '../worker/plain/waiting/rate-limit.ts'
import type { UserControlCommand } from '../worker/plain/app/task-app.ts'
import { compileRoutes, type Routes } from './routes.ts'
import type { TaskDeclarationOptions } from './task-declaration.ts'

/** Says how a queue is made when it does not exist, and how it is reached. */
export interface TaskQueue extends Omit<QueueSpec, 'type'> {
  /** @default `classic` */
  readonly type?: QueueSpec['type']
  /** Calls go through this topic or fanout exchange. @default the default exchange, which knows queues by name */
  readonly exchange?: ExchangeSpec
  /** This key binds the queue to `exchange`. @default the name of the queue */
  readonly routingKey?: string
}

/** A queue with the way to it, as callers and workers declare it alike: two who differ are refused by the broker. */
export function queueDeclaration({ exchange, routingKey, ...queue }: TaskQueue): Declaration {
  return {
    queues: [{ type: 'classic', ...queue }],
    ...(exchange === undefined
      ? {}
      : {
          exchanges: [exchange],
          bindings: [{ exchange: exchange.name, routingKey: routingKey ?? queue.name, queue: queue.name }],
        }),
  }
}

export interface CeleriacOptions
  extends LimitStoreOptions, Pick<MessageCodecOptions, 'signingKeys' | 'signing' | 'limits' | 'nonFinite'> {
  /**
   * An `amqp://…` or `redis://…` URL is connected to on first use. Semicolons separate failover URLs, or `sentinel://…`
   * URLs. `memory://` needs no server, but only `app.worker()` can run its calls, and nothing survives the process.
   * A broker is started and stopped by its owner.
   */
  readonly broker: string | Broker
  /**
   * This is a backend or its URL: `postgres://…`, `django+postgres://…`, `redis://…`, `rpc://`, `memory://` or `disabled://`. It is started on
   * first use and stopped with the application. @default the broker if it is Redis or `memory://`; else `rpc://`
   */
  readonly backend?: string | ResultBackend
  /** Makes the store of a `postgres://` backend. @default `createPgTaskResultStore` of `@celeriac/store` */
  readonly openResultStore?: OpenResultStore
  /** RabbitMQ shows this as the name of the connection. @default `celeriac-app` */
  readonly name?: string
  /** Calls go here when nothing names another queue. @default `celery` */
  readonly defaultQueue?: string
  /** Lists queues that are not just classic and durable. A queue that does not exist is made on the first call. */
  readonly queues?: readonly TaskQueue[]
  readonly routes?: Routes
  /** @default `json` */
  readonly serializer?: string
  /** These formats are read. @default `json` and the `serializer` */
  readonly accept?: readonly string[]
  /** This is `gzip`, `zstd` or `brotli`. @default none */
  readonly compression?: string
  /** Results are kept for this many seconds, or with null for as long as the backend does. @default one day */
  readonly resultExpires?: number | null
  /** Revocations are stored for this many seconds, which must exceed the longest wait of a call. @default for ever */
  readonly revocationExpires?: number | null
  /** A call whose task or arguments a worker does not know waits this many seconds for a newer worker. @default 600 */
  readonly waitForNewerWorker?: number
  /** This is Celery's `global_keyprefix` for a `redis://` backend. */
  readonly keyPrefix?: string
  /** A call must reach its queue within this many seconds. @default 10 */
  readonly publishTimeout?: number
  /** This is put in front of the names of delay, event and control exchanges, and of the default queue. @default none */
  readonly prefix?: string
  /** Delayed calls wait in queues of this type. All who share a broker must agree on it. @default `quorum` */
  readonly delayQueueType?: QueueSpec['type']
  /** These options hold for every task that does not say otherwise. */
  readonly taskDefaults?: Omit<TaskDeclarationOptions, 'formerSteps'>
  /** Store PENDING before a call is sent, so that an unknown id can be told from a waiting task. @default with `postgres://` */
  readonly trackPending?: boolean
  /** Store calls with their results, as Celery's `result_extended`. @default false */
  readonly resultExtended?: boolean
  /** What follows a task inherits its priority. @default false */
  readonly inheritPriority?: boolean
  /** How calls are recorded in the task history, or false for not at all. @default recorded, with sampled successes */
  readonly history?: HistoryOptions | false
  /** This is the URL of the application's own PostgreSQL database. Calls with `tx` wait there until they are sent. */
  readonly outbox?: string | OutboxOptions
  readonly controlCommands?: Readonly<Record<string, UserControlCommand>>
  /** @default no logs */
  readonly logger?: Logger
  readonly clock?: Clock
}

const seconds = z.number().positive()
const compression = z.enum(['gzip', 'zstd', 'brotli'])
const queueName = z.string().min(1).max(255)
const holds =
  (names: readonly string[]) =>
  (value: unknown): boolean =>
    typeof value === 'object' && value !== null && names.every((name) => name in value)

const urlOf = (schemes: readonly string[]) =>
  z.string().refine((text) => schemes.some((scheme) => text.startsWith(`${scheme}://`)), {
    message: `a URL is expected: ${schemes.map((scheme) => `${scheme}://`).join(', ')}`,
  })

const backendSchemes = [
  'postgres',
  'postgresql',
  'django+postgres',
  'django+postgresql',
  ...redisSchemes,
  'rpc',
  'memory',
  'disabled',
]

const flag = z.boolean().optional()
const isFunction = (value: unknown): boolean => typeof value === 'function'
const errorClass = z.custom(isFunction, 'a class of errors is expected')

const taskDefaults = z.strictObject({
  queue: queueName.optional(),
  priority: z.int().min(0).max(255).optional(),
  serializer: z.enum(serializerNames).optional(),
  compression: compression.optional(),
  expires: seconds.optional(),
  maxRetries: z.int().nonnegative().nullish(),
  defaultRetryDelay: z.number().nonnegative().optional(),
  timeLimit: seconds.nullish(),
  softTimeLimit: seconds.nullish(),
  isolation: z.enum(['inline', 'thread', 'process']).optional(),
  acksLate: flag,
  rejectOnWorkerLost: flag,
  retryFor: z
    .union([z.array(errorClass), z.custom(isFunction, 'error classes or a test are expected')])
    .optional(),
  retryBackoff: z.union([z.number().nonnegative(), z.literal(false)]).optional(),
  retryBackoffMax: z.number().nonnegative().optional(),
  retryJitter: flag,
  rateLimit: z
    .union([z.string(), z.number()])
    .superRefine((limit, context) => {
      try {
        tasksPerSecond(limit)
      } catch (error) {
        context.addIssue(messageOf(error))
      }
    })
    .nullish(),
  ignoreResult: flag,
  storeErrorsEvenIfIgnored: flag,
  trackStarted: flag,
  deduplicate: flag,
  typing: flag,
  sensitive: flag,
  tags: z.custom(isFunction, 'a function of the arguments is expected').optional(),
  history: historyOptionsSchema.optional(),
  takesFailure: flag,
  durable: flag,
  ...taskLimitSchemas,
})

const taskOptions = taskDefaults.extend({
  formerSteps: z
    .record(z.string().min(1), z.string().min(1).nullable())
    .refine(
      (names) =>
        Object.entries(names).every(([from, to]) => to === null || from.endsWith('*') === to.endsWith('*')),
      'a name that ends in * needs a new name that ends in * too',
    )
    .optional(),
  schedule: taskScheduleSchema.optional(),
  onFailure: z.custom(isFunction, 'a function is expected').optional(),
})

const positive = z.int().positive()

const queue = z.strictObject({
  name: queueName,
  type: z.enum(['classic', 'quorum']).optional(),
  exchange: z
    .strictObject({ name: queueName, type: z.enum(['direct', 'fanout', 'topic']), isDurable: z.boolean() })
    .optional(),
  routingKey: z.string().max(255).optional(),
  deliveryLimit: z.int().nonnegative().optional(),
  deadLetter: z.strictObject({ exchange: z.string(), routingKey: z.string().optional() }).optional(),
  maxLength: z.int().nonnegative().optional(),
  overflow: z.enum(['reject-publish', 'drop-head']).optional(),
  isSingleActiveConsumer: flag,
  maxPriority: positive.max(255).optional(),
  messageTtlMs: z.int().min(0).max(maxTtlMs).optional(),
  expiresMs: positive.max(maxTtlMs).optional(),
  isAutoDelete: flag,
  arguments: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).optional(),
})

const optionsSchema = z.strictObject({
  broker: z.union([
    urlOf(['amqp', 'amqps', ...redisSchemes, 'memory']).refine(
      (url) => !/^memory:\/\/./s.test(url),
      'nothing may follow memory://',
    ),
    z.custom<Broker>(holds(['publish', 'consume']), 'a broker is expected'),
  ]),
  backend: z
    .union([
      urlOf(backendSchemes),
      z.custom<ResultBackend>(holds(['store', 'watch']), 'a result backend is expected'),
    ])
    .optional(),
  openResultStore: z.custom(isFunction).optional(),
  name: z.string().min(1).optional(),
  defaultQueue: queueName.optional(),
  queues: z.array(queue).optional(),
  routes: z.union([z.array(z.unknown()), z.record(z.string(), z.unknown())]).optional(),
  serializer: z.enum(serializerNames).optional(),
  accept: z.array(z.string()).nonempty().optional(),
  compression: compression.optional(),
  resultExpires: seconds.nullish(),
  revocationExpires: seconds.nullish(),
  waitForNewerWorker: z.number().nonnegative().optional(),
  keyPrefix: z.string().optional(),
  publishTimeout: seconds.optional(),
  prefix: z.string().optional(),
  delayQueueType: z.enum(['classic', 'quorum']).optional(),
  taskDefaults: taskDefaults.optional(),
  trackPending: z.boolean().optional(),
  resultExtended: z.boolean().optional(),
  inheritPriority: z.boolean().optional(),
  history: historyOptionsSchema.optional(),
  outbox: outboxSchema.optional(),
  controlCommands: z.record(z.string().min(1), z.custom(isFunction)).optional(),
  signingKeys: z
    .array(z.object({ id: z.string(), secret: z.string() }))
    .nonempty()
    .optional(),
  signing: z.enum(['require', 'sign']).optional(),
  limits: z.strictObject({ maxDepth: positive.optional(), maxBytes: positive.optional() }).optional(),
  nonFinite: z.enum(['refuse', 'write']).optional(),
  logger: z.unknown().optional(),
  clock: z.unknown().optional(),
  ...limitStoreSchemas,
})

/** @throws AppError CONFIG_INVALID; its details list every problem, and no value: one may be a secret */
export function checkOptions(options: CeleriacOptions): void {
  check(optionsSchema, options, 'the application options are invalid')
  if (typeof options.broker === 'string' && isRedisUrl(options.broker))
    checkRedisQueues((options.queues ?? []).map(queueDeclaration))
  if (options.broker === 'memory://' && options.outbox !== undefined)
    throw new AppError(
      'CONFIG_INVALID',
      'an outbox would lose committed calls in memory://; use RabbitMQ or Redis as the broker, or leave out outbox',
    )
  if (options.routes !== undefined) compileRoutes(options.routes)
}

/** @throws AppError CONFIG_INVALID */
export function checkTaskOptions(task: string, options: TaskDeclarationOptions): void {
  check(taskOptions, options, `the options of the task ${task} are invalid`)
}

export function check(schema: z.ZodType, value: unknown, message: string): void {
  const parsed = schema.safeParse(value)
  if (parsed.success) return
  const problems = parsed.error.issues.map((issue) => ({
    path: issue.path.join('.'),
    message: issue.code === 'invalid_union' ? unionMessage(issue) : issue.message,
  }))
  const listed = problems.map((problem) => [problem.path, problem.message].filter(Boolean).join(': '))
  throw new AppError('CONFIG_INVALID', `${message}: ${listed.join('; ')}`, { details: { problems } })
}

/** Gives the text of the alternatives, instead of the "Invalid input" of a union. */
const unionMessage = (issue: z.core.$ZodIssueInvalidUnion): string =>
  issue.errors.flatMap((alternative) => alternative.map(({ message }) => message)).join('; or ')
