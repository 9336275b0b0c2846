import { Deque } from '../deque.ts'
import type { StoredMessage } from './stored-message.ts'

/** Messages that wait in a queue: the highest priority first, the oldest first within it. */
export class ReadyMessages {
  /** By priority. */
  readonly #lanes: readonly Deque<StoredMessage>[]
  #size = 0
  #lastPlace = 0

  /** Higher priorities than `maxPriority` count as that. */
  constructor(maxPriority = 0) {
    this.#lanes = Array.from({ length: maxPriority + 1 }, () => new Deque<StoredMessage>())
  }

  get size(): number {
    return this.#size
  }

  pushBack(message: StoredMessage): void {
    message.place = ++this.#lastPlace
    this.#laneOf(message).pushBack(message)
    this.#size++
  }

  /** Only older messages that have returned too stay ahead of it. */
  putBack(message: StoredMessage): void {
    const lane = this.#laneOf(message)
    const older: StoredMessage[] = []
    while ((lane.peek()?.place ?? Infinity) < (message.place ?? 0))
      older.push(lane.popFront() as StoredMessage)
    for (const each of [message, ...older.toReversed()]) lane.pushFront(each)
    this.#size++
  }

  list(): readonly StoredMessage[] {
    return this.#lanes.flatMap((lane) => [...lane])
  }

  peek(): StoredMessage | undefined {
    return this.#lanes.findLast((lane) => lane.size > 0)?.peek()
  }

  popFront(): StoredMessage | undefined {
    const message = this.#lanes.findLast((lane) => lane.size > 0)?.popFront()
    if (message !== undefined) this.#size--
    return message
  }

  /** Drops everything; tells how many that were. */
  clear(): number {
    const dropped = this.#size
    for (const lane of this.#lanes) lane.clear()
    this.#size = 0
    return dropped
  }

  #laneOf({ properties }: StoredMessage): Deque<StoredMessage> {
    const priority = Math.min(properties.priority ?? 0, this.#lanes.length - 1)
    return this.#lanes[priority] as Deque<StoredMessage>
  }
}
