import { randomBytes } from 'node:crypto'
import type { PrivateQueueOptions } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { declareExclusiveQueue } from './declare-topology.ts'
import { replyCodeOf, replyCodes } from './faults.ts'
import type { Session } from './session.ts'
import { askQueue, stranded } from './stranded-queues.ts'

interface PrivateQueue {
  readonly options: PrivateQueueOptions
  /** The name on the broker, and the connection that has it. */
  name: string
  owner: Session | null
}

/**
 * The exclusive queues of a broker, by the names that their users know. A dead node keeps the names of its exclusive queues
 * locked until it returns, so a connection that finds its queue stranded declares it under a new name.
 */
export class PrivateQueues {
  readonly #queues = new Map<string, PrivateQueue>()
  readonly #logger: Logger

  constructor(logger: Logger) {
    this.#logger = logger
  }

  get names(): readonly string[] {
    return [...this.#queues.keys()]
  }

  add(options: PrivateQueueOptions): void {
    this.#queues.set(options.name, {
      name: options.name,
      owner: null,
      ...this.#queues.get(options.name),
      options,
    })
  }

  remove(name: string): void {
    this.#queues.delete(name)
  }

  /** Returns the name that any queue has on the broker. */
  resolve(name: string): string {
    return this.#queues.get(name)?.name ?? name
  }

  /** Does nothing for a queue that is not private. Rejects if a live connection holds the name. */
  async declare(session: Session, name: string): Promise<void> {
    const queue = this.#queues.get(name)
    if (queue === undefined) return
    let actual = queue.owner === session ? queue.name : name
    try {
      await declareExclusiveQueue(session, { ...queue.options, name: actual })
    } catch (error) {
      if (replyCodeOf(error) !== replyCodes.resourceLocked) throw error
      const answer = await askQueue(session, name, (channel) => channel.checkQueue(name)).catch(() => null)
      if (answer !== stranded) throw error
      actual = `${name}.${randomBytes(4).toString('hex')}`
      this.#logger.info(
        { queue: name, name: actual },
        'a private queue is on a node that is down; it gets a new name',
      )
      await declareExclusiveQueue(session, { ...queue.options, name: actual })
    }
    queue.owner = session
    if (actual === queue.name) return
    queue.name = actual
    queue.options.onRenamed?.(actual)
  }
}
