interface Members {
  readonly workers: string[]
  /** The next sample continues here. */
  turn: number
}

/** Finds workers by a key, such as their host, at a cost that does not depend on their number. */
export class WorkerIndex {
  readonly #members = new Map<string, Members>()
  /** The position of each worker among the members, by worker and key. */
  readonly #places = new Map<string, Map<string, number>>()

  /** Replaces the keys of a worker. It keeps its place under those that stay. */
  set(worker: string, keys: readonly string[]): void {
    const places = this.#places.get(worker) ?? new Map<string, number>()
    for (const [key, place] of places) {
      if (keys.includes(key)) continue
      places.delete(key)
      const workers = this.#members.get(key)?.workers ?? []
      const last = workers.pop() ?? worker
      if (workers.length === 0) this.#members.delete(key)
      if (last === worker) continue
      workers[place] = last
      this.#places.get(last)?.set(key, place)
    }
    for (const key of keys) {
      if (places.has(key)) continue
      const members = this.#members.get(key) ?? { workers: [], turn: 0 }
      places.set(key, members.workers.push(worker) - 1)
      this.#members.set(key, members)
    }
    if (places.size === 0) this.#places.delete(worker)
    else this.#places.set(worker, places)
  }

  list(): { key: string; first: string; size: number }[] {
    return Array.from(this.#members, ([key, { workers }]) => ({
      key,
      first: workers[0] ?? '',
      size: workers.length,
    }))
  }

  /** The first worker is in every sample, because room for a large operator must be saved up at one worker. */
  sample(key: string, size: number, accepts: (worker: string) => boolean): string[] {
    const members = this.#members.get(key)
    if (members === undefined) return []
    const { workers } = members
    const chosen = new Set(workers.slice(0, 1).filter(accepts))
    for (let step = 0; step < workers.length && chosen.size < size; step++) {
      const worker = workers[members.turn++ % workers.length] ?? ''
      if (accepts(worker)) chosen.add(worker)
    }
    return [...chosen]
  }
}
