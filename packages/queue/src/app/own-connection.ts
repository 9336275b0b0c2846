import { buildTopology, createBroker, forwardedOperations } from '@celeriac/broker'
import { AppError, type Broker, type BrokerState } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { InProcessServer } from './in-process-server.ts'
import { OnFirstUse } from './on-first-use.ts'

/**
 * Makes the broker of an application that was given a URL. An adapter ends for good when its first connection fails or it
 * is stopped. This broker begins anew with the next `start`, so a program that was there before its broker, or that stops for
 * a while, needs no new application. What was declared and consumed before belongs to the connection that ended.
 */
export function ownConnection(
  url: string,
  name: string,
  logger: Logger,
  inProcess: InProcessServer | null = null,
): Broker {
  // An application declares what it uses when it uses it, and leaves the queues of the platform alone.
  const topology = { ...buildTopology(), exchanges: [], queues: [], bindings: [] }
  const adapter = (): Broker =>
    inProcess?.createBroker(logger) ?? createBroker({ url, topology, name, logger })
  // Making an adapter checks the URL, so that a wrong one is refused here and not by the first call.
  const { canDelay = false, canKeepOrder } = adapter()
  const listeners = new Set<(state: BrokerState) => void>()
  let current: Broker | null = null
  const started = new OnFirstUse(async () => {
    inProcess?.warnOnce()
    const broker = (current = adapter())
    broker.onState((state) => listeners.forEach((listener) => listener(state)))
    await broker.start().catch((error: unknown) => {
      if (current === broker) current = null
      throw error
    })
  })
  return {
    ...forwardedOperations(() => {
      if (current === null) throw new AppError('BROKER_UNAVAILABLE', 'the application is not connected')
      return current
    }),
    isDurable: inProcess === null,
    canDelay,
    ...(canKeepOrder && { canKeepOrder }),
    get state() {
      return current?.state ?? 'closed'
    },
    start: () => started.get(),
    async stop() {
      const stopping = current
      current = null
      void started.take()
      await stopping?.stop()
    },
    undeclare: (names) => current?.undeclare(names),
    onState(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
  }
}
