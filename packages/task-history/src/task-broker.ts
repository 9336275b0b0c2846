import { createBroker, forwardedOperations, type Topology } from '@celeriac/broker'
import type { Broker, BrokerState, Clock } from '@celeriac/core'
import { Loop, type Logger } from '@celeriac/runtime'

const retryMs = 5_000
/** A reachable broker connects within this time, so the history queue exists when the scheduler is ready. */
const startWaitMs = 2_000

/**
 * Makes the scheduler's connection to a separate broker of plain tasks. Its `start` never fails. It keeps connecting in the
 * background, because runs do not need this broker.
 * @throws AppError CONFIG_INVALID
 */
export function createTaskBroker(
  url: string,
  deps: { readonly topology: Topology; readonly clock: Pick<Clock, 'after'>; readonly logger: Logger },
): Broker {
  const { clock, logger } = deps
  const { eventExchange, controlExchange, controlReplyExchange, deadLetter, exchanges, queues } =
    deps.topology
  const topology = {
    ...deps.topology,
    exchanges: exchanges.filter(({ name }) =>
      [eventExchange, controlExchange, controlReplyExchange].includes(name),
    ),
    queues: queues.filter(({ name }) => name === deadLetter),
    bindings: [],
  }
  const listeners = new Set<(state: BrokerState) => void>()
  // An adapter ends for good when its first connection fails, so each try needs a new one.
  const createAdapter = (): Broker => {
    const created = createBroker({ url, topology, name: 'scheduler-tasks', logger })
    created.onState((state) => listeners.forEach((listener) => listener(state)))
    return created
  }
  const loop = new Loop()
  let adapter = createAdapter()
  let hasConnected = false
  let announce = (): void => {}
  const connectedOrStopped = new Promise<void>((resolve) => (announce = resolve))

  async function connect(): Promise<number> {
    try {
      await adapter.start()
      hasConnected = true
      announce()
      void loop.stop()
    } catch (err) {
      if (loop.signal.aborted) return retryMs
      logger.warn({ err }, 'the task broker is unreachable; check CELERIAC_TASK_BROKER_URL')
      adapter = createAdapter()
    }
    return retryMs
  }

  return {
    ...forwardedOperations(() => adapter),
    isDurable: adapter.isDurable,
    canDelay: adapter.canDelay ?? false,
    get state() {
      return adapter.state
    },
    start: () =>
      new Promise((resolve) => {
        loop.start(clock, 0, connect)
        const cancel = clock.after(startWaitMs, resolve)
        void connectedOrStopped.then(cancel).then(resolve)
      }),
    async stop() {
      await Promise.all([loop.stop(), adapter.stop()])
      announce()
    },
    opened: () => connectedOrStopped.then(() => adapter.opened()),
    publish: async (messages) => (hasConnected ? adapter.publish(messages) : messages.map(() => 'unknown')),
    onState(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
  }
}
