/** A map that keeps the entries that were set last: beyond its limit, the oldest one makes way. */
export class RecentMap<Key, Value> extends Map<Key, Value> {
  readonly #limit: number
  /** It is kept between evictions, because a new iterator walks over all deleted entries before it finds the first. */
  #oldest: Iterator<Key, undefined> | null = null

  constructor(limit: number) {
    super()
    this.#limit = limit
  }

  override set(key: Key, value: Value): this {
    this.delete(key)
    super.set(key, value)
    if (this.size > this.#limit) super.delete((this.#oldest ??= this.keys()).next().value as Key)
    return this
  }

  override delete(key: Key): boolean {
    const isDeleted = super.delete(key)
    // An iterator that stands still keeps every table alive that the map has outgrown.
    if (isDeleted) this.#oldest = null
    return isDeleted
  }
}
