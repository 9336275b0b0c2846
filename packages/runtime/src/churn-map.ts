const fewestDeletions = 1_024

/**
 * A map for large values that come and go by the thousand, such as tasks in flight.
 *
 * V8 leaves the entries in each hash table that a `Map` discards, and links that table to the next one. Once a table is in
 * the old generation, the chain keeps deleted values alive until a full collection. Moving to a new `Map` ends the chain.
 */
export class ChurnMap<Key, Value> {
  #entries = new Map<Key, Value>()
  #deletions = 0

  get size(): number {
    return this.#entries.size
  }

  has(key: Key): boolean {
    return this.#entries.has(key)
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key)
  }

  /** Returns a copy, in the order of insertion. */
  values(): Value[] {
    return [...this.#entries.values()]
  }

  set(key: Key, value: Value): void {
    this.#entries.set(key, value)
  }

  delete(key: Key): void {
    // A large map is copied less often, so that a deletion takes constant time on average.
    if (!this.#entries.delete(key) || ++this.#deletions < Math.max(fewestDeletions, this.size)) return
    this.#entries = new Map(this.#entries)
    this.#deletions = 0
  }
}
