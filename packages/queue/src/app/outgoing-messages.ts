import {
  defined,
  hasNone,
  without,
  type MessageCodec,
  type PublishStep,
  type SignatureOptions,
} from '@celeriac/celery'
import type { Clock, Instant, OutgoingMessage } from '@celeriac/core'
import { createIdentifier } from '../identity/identify-calls.ts'
import { hasLimits } from '../limits/task-limits.ts'
import { outgoingCall, type UnsaidOfCall } from '../worker/plain/settling/outgoing-call.ts'
import type { CeleriacOptions, TaskQueue } from './app-options.ts'
import type { DeclaredTasks } from './declared-tasks.ts'
import { withLaterQueues } from './later-queues.ts'
import { compileRoutes } from './routes.ts'
import type { TaskDeclaration } from './task-declaration.ts'

export interface OutgoingMessagesOptions {
  readonly app: CeleriacOptions
  readonly tasks: DeclaredTasks
  readonly codec: MessageCodec
  readonly defaultQueue: string
  readonly origin: string
  readonly clock: Clock
}

const hiddenArguments = { argsrepr: '(...)', kwargsrepr: '{...}' }

/**
 * Turns calls into messages. For the queue, the priority, the format and the like, the call counts first, then the
 * declaration of its task, then its route, and then the application.
 */
export function outgoingMessages(
  options: OutgoingMessagesOptions,
): (step: PublishStep, now: Instant) => OutgoingMessage {
  const { app, tasks, codec, defaultQueue, origin } = options
  const routeOf = compileRoutes(app.routes ?? {})
  const queues = new Map((app.queues ?? []).map((queue) => [queue.name, queue]))
  const { prefix = '', serializer = 'json' } = app
  const settings = { codec, origin, prefix, serializer, queueOf: () => defaultQueue }
  /** Calls without options are settled once for each task, as long as no route looks at their arguments. */
  const settled = new WeakMap<TaskDeclaration, Settled>()
  const settledOf = (task: TaskDeclaration, step: PublishStep): Settled => {
    let known = settled.get(task)
    if (known === undefined) settled.set(task, (known = settle(step)))
    return known
  }
  const identify = createIdentifier(options.clock)
  const isSettled = app.routes === undefined
  const settle = ({ call, delivery }: PublishStep): Settled => {
    const declared = { ...app.taskDefaults, ...tasks.find(call.task)?.declared }
    const { queue, priority, serializer, compression, expires, ignoreResult, sensitive } = declared
    const routed = { ...defined({ queue, priority, serializer, compression, expires }), ...without(delivery) }
    const route = isPlaced(routed) ? withoutPlace(routeOf(call)) : routeOf(call)
    const merged: SignatureOptions = {
      queue: null,
      compression: app.compression ?? null,
      ...route,
      ...routed,
    }
    const placed = throughExchange(isPlaced(merged) ? merged : { ...merged, queue: defaultQueue }, queues)
    const unsaid = { ...defined({ ignoreResult }), ...(sensitive === true ? hiddenArguments : {}) }
    return { delivery: placed, unsaid, isLimited: hasLimits(declared) }
  }
  return (step, now) => {
    const task = isSettled && hasNone(step.delivery) ? tasks.find(step.call.task) : null
    const { delivery, unsaid, isLimited } = task === null ? settle(step) : settledOf(task, step)
    const call = { ...step.call, headers: identify(step.call, now, isLimited) }
    return outgoingCall(
      { kind: 'publish', call: withLaterQueues(call, tasks), delivery },
      settings,
      now,
      unsaid,
    )
  }
}

/** This is what a call, its task, its route and the application say together. */
interface Settled {
  readonly delivery: SignatureOptions
  readonly unsaid: UnsaidOfCall
  readonly isLimited: boolean
}

const isPlaced = ({ queue, exchange, routing_key: routingKey }: SignatureOptions): boolean =>
  Boolean(queue) || Boolean(exchange) || Boolean(routingKey)

const withoutPlace = (route: SignatureOptions | null): SignatureOptions =>
  route === null ? {} : without(route, 'queue', 'exchange', 'routing_key')

/** A queue behind a topic or fanout exchange is reached through it. */
function throughExchange(
  delivery: SignatureOptions,
  queues: ReadonlyMap<string, TaskQueue>,
): SignatureOptions {
  const { queue } = delivery
  const known = typeof queue === 'string' ? queues.get(queue) : undefined
  if (known?.exchange === undefined || delivery.exchange) return delivery
  return {
    ...without(delivery, 'queue'),
    exchange: known.exchange.name,
    routing_key: delivery.routing_key ?? known.routingKey ?? known.name,
  }
}
