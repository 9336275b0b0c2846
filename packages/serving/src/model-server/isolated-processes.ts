import type { PoolChild, PythonPool } from '@celeriac/python-pool'

/** Models without traffic that keep their process, for callers who ask for a version by number. */
const mostSpare = 4
const stopGraceMs = 5_000

export const isGone = (child: PoolChild): boolean => child.state === 'dead' || child.state === 'retiring'

/**
 * Gives each isolated model one extra process of the pool. Such a model runs its author's code, which may hang, crash
 * or take minutes to install, and no other model must wait for that.
 */
export class IsolatedProcesses {
  readonly #pool: PythonPool
  /** By model URI, least recently used first. Null until the first process is ready. */
  readonly #owned = new Map<string, PoolChild | null>()
  readonly #shared = new Set<PoolChild>()

  constructor(pool: PythonPool) {
    this.#pool = pool
  }

  /** Whether the process may load a model that is isolated under `uri`, or with null, one that is not isolated. */
  mayLoad(child: PoolChild, uri: string | null): boolean {
    return uri === null ? this.#shared.has(child) : this.#owned.get(uri) === child
  }

  /** Starts a process for the model unless it has one, and counts as a use. */
  reserve(uri: string): void {
    const child = this.#owned.get(uri)
    this.#owned.delete(uri)
    this.#owned.set(uri, child ?? null)
    if (child === undefined) this.#pool.setExtra(this.#owned.size)
  }

  /** Assigns a new process, and returns the URI of its model if it has one. Missing shared processes come first. */
  assign(child: PoolChild): string | null {
    for (const known of this.#shared) if (isGone(known)) this.#shared.delete(known)
    if (this.#shared.size < this.#pool.size) {
      this.#shared.add(child)
      return null
    }
    const [uri = null] = [...this.#owned].find(([, own]) => own === null || isGone(own)) ?? []
    // Its model was unloaded while it started.
    if (uri === null) child.retire(stopGraceMs)
    else this.#owned.set(uri, child)
    return uri
  }

  /** Ends the model's process, and with it everything that the model has started. */
  release(uri: string): void {
    const child = this.#owned.get(uri)
    if (!this.#owned.delete(uri)) return
    child?.retire(stopGraceMs)
    this.#pool.setExtra(this.#owned.size)
  }

  /** Releases the least recently used models that nobody needs, and returns how many. */
  trim(isHeld: (uri: string) => boolean): number {
    const spare = [...this.#owned].filter(([uri, child]) => !isHeld(uri) && child?.state !== 'busy')
    const surplus = spare.slice(0, -mostSpare)
    for (const [uri] of surplus) this.release(uri)
    return surplus.length
  }
}
