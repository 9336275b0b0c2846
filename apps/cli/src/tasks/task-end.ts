import { buildTopology, type BrokerOptions } from '@celeriac/broker'
import { taskFailedName, taskSucceededName } from '@celeriac/contracts'
import type { Broker, Delivery } from '@celeriac/core'
import { newId, silentLogger } from '@celeriac/runtime'
import {
  createMessageCodec,
  decodeTaskCall,
  TaskError,
  toTaskError,
  type CallOptions,
  type ExceptionInfo,
  type SignatureDict,
} from '@celeriac/tasks'

/** How a task ended. */
export interface TaskEnd {
  readonly value: unknown
  readonly error: TaskError | null
  /** False: it failed, and the worker did not say why. */
  readonly isExplained: boolean
}

/** A connection that declares nothing but what it is asked for. */
export async function withBroker<Adapter extends Broker, Result>(
  create: (options: BrokerOptions) => Adapter,
  url: string,
  prefix: string,
  work: (broker: Adapter) => Promise<Result>,
): Promise<Result> {
  const topology = { ...buildTopology({ prefix }), exchanges: [], queues: [], bindings: [] }
  const broker = create({ url, topology, name: 'celeriac-cli', logger: silentLogger() })
  await broker.start()
  try {
    return await work(broker)
  } finally {
    await broker.stop()
  }
}

export interface EndListener {
  /** What the call carries so that its end is told. */
  readonly options: Pick<CallOptions, 'link' | 'linkError'>
  readonly ended: Promise<TaskEnd>
  /** Deletes the listener's queue. */
  stop(): Promise<void>
}

/** The queue of a command that was killed deletes itself after this time. */
const unusedMs = 600_000

/**
 * Hears the end of a task wherever its worker stores results: every worker publishes the callbacks of a task, and these
 * are addressed to this process, as those of operators are to the engine. No worker needs to know them. Rejects when the
 * user may not have a queue, or the exchange.
 */
export async function listenForEnd(broker: Broker, prefix: string): Promise<EndListener> {
  const { answerExchange: exchange } = buildTopology({ prefix })
  const queue = `${prefix}celeriac.call.${newId()}`
  const codec = await createMessageCodec()
  let end: (how: TaskEnd) => void = () => {}
  const ended = new Promise<TaskEnd>((resolve) => (end = resolve))
  // A private queue would refuse the answer while its node is down, and the worker would use a slot to repeat it.
  await broker.declare({
    exchanges: [{ name: exchange, type: 'direct', isDurable: true }],
    queues: [{ name: queue, type: 'classic', expiresMs: unusedMs }],
    bindings: [{ exchange, routingKey: queue, queue }],
  })
  const onDelivery = (delivery: Delivery): void => {
    delivery.ack()
    const { task, args, kwargs } = decodeTaskCall(delivery, codec)
    if (task === taskSucceededName) return end({ value: args[0] ?? null, error: null, isExplained: true })
    const { exception, traceback } = kwargs
    const isExplained = exception !== undefined
    const error = isExplained
      ? toTaskError(exception as never as ExceptionInfo, textOf(traceback))
      : failedSomehow()
    end({ value: null, error, isExplained })
  }
  const consumer = await broker.consume({ queue, prefetch: 0, onDelivery })
  const callback = (task: string): SignatureDict => ({
    task,
    args: [],
    kwargs: {},
    // An exchange, since a queue named here would be declared by the worker, with other arguments than it has.
    options: { exchange, routing_key: queue, serializer: 'json', ignore_result: true },
    subtask_type: null,
    immutable: false,
  })
  return {
    options: { link: callback(taskSucceededName), linkError: callback(taskFailedName) },
    ended,
    stop: async () => {
      await consumer.cancel()
      // On a broken connection the queue is left to its expiry.
      await broker.deleteQueue(queue).catch(() => undefined)
    },
  }
}

const textOf = (value: unknown): string | null => (typeof value === 'string' ? value : null)

/** Python's workers pass nothing but an id to callbacks that they do not know. */
const failedSomehow = (): TaskError =>
  new TaskError(["the cause is in the worker's log and result backend; pass --result-backend to read it"], {
    excType: 'TaskFailed',
  })

/** For a user who sees nothing happen. */
export async function whyItWaits(
  broker: Broker,
  queue: string,
  taskId: string,
  backend: string,
): Promise<string> {
  const [depth] = await broker.depths([queue])
  const still = `still waiting for ${taskId}`
  if (depth === undefined || depth.consumers === 0)
    return `${still}: no worker consumes the queue ${queue}. Is one running with -Q ${queue} and the same broker and prefix?`
  const scheme = backend.split(':', 1)[0] ?? ''
  return (
    `${still}: ${depth.messages} tasks are waiting in ${queue}, which has workers. The result is expected ` +
    `over the broker or through ${scheme}://. A revoked task is only recorded in the worker's result ` +
    'backend; pass --result-backend to read it'
  )
}
