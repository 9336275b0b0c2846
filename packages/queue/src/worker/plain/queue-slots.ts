/** Counts the busy slots of the queues that have a concurrency of their own. */
export class QueueSlots {
  readonly isUsed: boolean
  readonly #queues: ReadonlyMap<string, { readonly limit: number; busy: number }>

  constructor(limits: Readonly<Record<string, number>> = {}) {
    this.#queues = new Map(Object.entries(limits).map(([queue, limit]) => [queue, { limit, busy: 0 }]))
    this.isUsed = this.#queues.size > 0
  }

  readonly hasRoom = (queue: string): boolean => {
    const slots = this.isUsed ? this.#queues.get(queue) : undefined
    return slots === undefined || slots.busy < slots.limit
  }

  limitOf(queue: string): number {
    return this.#queues.get(queue)?.limit ?? Infinity
  }

  add(queue: string, count: number): void {
    const slots = this.isUsed ? this.#queues.get(queue) : undefined
    if (slots !== undefined) slots.busy += count
  }
}
