import { buildTopology, createMemoryBroker, createMemoryServer, type MemoryServer } from '@celeriac/broker'
import type { Broker, Clock } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'

const notStored =
  'the broker is memory://, so nothing survives this process, and only app.worker() can run its tasks'

/** The server behind `broker: 'memory://'`. It belongs to one application, whose caller and workers connect to it. */
export class InProcessServer {
  readonly #server: MemoryServer
  readonly #logger: Logger | undefined
  #hasWarned = false

  constructor(clock: Clock, logger: Logger | undefined) {
    const topology = { ...buildTopology(), exchanges: [], queues: [], bindings: [] }
    this.#server = createMemoryServer({ topology, clock })
    this.#logger = logger
  }

  /** Makes a connection that is not started. */
  createBroker(logger: Logger): Broker {
    return createMemoryBroker({ server: this.#server, logger })
  }

  warnOnce(): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    if (this.#logger === undefined) process.stderr.write(`celeriac: ${notStored}\n`)
    else this.#logger.warn(notStored)
  }
}
