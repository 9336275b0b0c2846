/** An algorithm, and the memory that its attempts have left behind in one process. */
export interface Keeper {
  readonly algorithm: string
  readonly bytes: number
}

/** Bounds all that a process holds, or only what algorithms have added after their first attempt in it. */
export interface MemoryBound {
  readonly of: 'held' | 'leaked'
  readonly bytes: number
}

/** The memory that a process holds between attempts, and which algorithms made it grow. */
export class KeptMemory {
  heldBytes = 0
  /** The algorithm that runs or ran last. What the next measurement adds is charged to it. */
  algorithm: string | null = null
  #mostBytes = 0
  readonly #growth = new Map<string, { readonly first: number; later: number }>()

  /** Only a new maximum counts as growth, so that memory that comes and goes does not add up. */
  measured(heldBytes: number): void {
    const grown = Math.max(0, heldBytes - this.#mostBytes)
    this.heldBytes = heldBytes
    this.#mostBytes += grown
    if (this.algorithm === null) return
    const growth = this.#growth.get(this.algorithm)
    if (growth === undefined) this.#growth.set(this.algorithm, { first: grown, later: 0 })
    else growth.later += grown
  }

  /** What each algorithm has added after its first attempt. The first imports libraries, which is no leak. */
  get leaks(): readonly Keeper[] {
    return [...this.#growth].map(([algorithm, { later }]) => ({ algorithm, bytes: later }))
  }

  /**
   * If the process is past the bound, names the algorithm that added most, which need not be the one that crossed it.
   * A new process has none, so a bound below its size does not make the pool spin.
   */
  keeperPast({ of, bytes }: MemoryBound): Keeper | null {
    if (this.heldBytes <= bytes) return null
    const keepers = [...this.#growth].map(([algorithm, { first, later }]) => ({
      algorithm,
      bytes: of === 'held' ? first + later : later,
    }))
    if (of === 'leaked' && keepers.reduce((sum, keeper) => sum + keeper.bytes, 0) <= bytes) return null
    return keepers.toSorted((a, b) => b.bytes - a.bytes)[0] ?? null
  }
}
