import { RedisLink, type LinkOptions } from './redis-link.ts'

/** Each watched list costs a connection. Further lists are left to the periodic poll. */
const mostWatchers = 32

interface Watcher {
  readonly queue: string
  link: RedisLink | null
  isWaiting: boolean
}

/**
 * Reports when an empty list gets a message. `BLMOVE` from a list to its own end blocks like `BRPOP`, but leaves the
 * message in place, so nothing is lost if the process dies or the reply never arrives.
 */
export class ListWatchers {
  readonly #options: LinkOptions
  readonly #onFilled: (queue: string) => void
  readonly #watchers = new Map<string, Watcher>()

  constructor(options: LinkOptions, onFilled: (queue: string) => void) {
    this.#options = options
    this.#onFilled = onFilled
  }

  /** Reports once. After a failure it reports nothing, and the next poll asks again. */
  watch(queue: string, list: string): void {
    let watcher = this.#watchers.get(list)
    if (watcher === undefined) {
      if (this.#watchers.size >= mostWatchers) return
      this.#watchers.set(list, (watcher = { queue, link: null, isWaiting: false }))
    }
    if (!watcher.isWaiting) void this.#wait(list, watcher)
  }

  /** Closes the connections of one queue, or all. */
  close(queue?: string): void {
    for (const [list, watcher] of this.#watchers) {
      if (queue !== undefined && watcher.queue !== queue) continue
      this.#watchers.delete(list)
      watcher.link?.close('the list is no longer watched')
    }
  }

  async #wait(list: string, watcher: Watcher): Promise<void> {
    watcher.isWaiting = true
    // The command returns well within the reply timeout, which exposes a dead connection.
    const args = [list, list, 'RIGHT', 'RIGHT', this.#options.replyTimeoutMs / 2_000]
    try {
      if (watcher.link?.isOpen !== true) watcher.link = await RedisLink.open(this.#options)
      while (this.#watchers.get(list) === watcher) {
        if ((await watcher.link.send('blmove', args)) === null) continue
        watcher.isWaiting = false
        return this.#onFilled(watcher.queue)
      }
      watcher.link.close('the list is no longer watched')
    } catch {
      watcher.isWaiting = false
    }
  }
}
