import type { Broker } from '@celeriac/core'

type Operations = Omit<
  Broker,
  'state' | 'isDurable' | 'canDelay' | 'canKeepOrder' | 'start' | 'stop' | 'onState'
>

/** Passes each operation on to the broker that `target` gives at that moment. Wrappers replace those that they change. */
export const forwardedOperations = (target: () => Broker): Operations => ({
  opened: async () => target().opened(),
  publish: async (messages) => target().publish(messages),
  consume: async (options) => target().consume(options),
  declarePrivateQueue: async (options) => target().declarePrivateQueue(options),
  declare: async (declaration) => target().declare(declaration),
  undeclare: (names) => target().undeclare(names),
  purge: async (queue) => target().purge(queue),
  deleteQueue: async (queue) => target().deleteQueue(queue),
  depths: async (queues) => target().depths(queues),
  countDelayed: async (queue) => target().countDelayed?.(queue),
  isHeld: async (queue) => target().isHeld?.(queue),
  peekHeaders: async (queue) => target().peekHeaders?.(queue),
  findMessages: async (search) => target().findMessages?.(search),
  readAll: async (queue, read) => target().readAll?.(queue, read),
  withdraw: (ids) => target().withdraw?.(ids),
  findLongestDelayMs: async () => target().findLongestDelayMs?.(),
  endDelay: async (queue, correlationId) => target().endDelay?.(queue, correlationId),
})
