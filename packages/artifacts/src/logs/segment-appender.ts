import type { StoredObject } from '../references.ts'
import { endOf, listSegments, segmentKey } from './log-segments.ts'

/** These two bound the memory of a writer, and the number of objects that a reader lists and fetches. */
const maxJoinedBytes = 1024 * 1024
const joinAtSegments = 32
/** A finished log with fewer segments is not worth the requests of a join. */
const joinAtEndSegments = 4

/**
 * Appends to a log by creating the segment at its end. Two executions of one attempt may race for that key. The loser
 * looks for the new end, so their lines interleave as they do in a file, and no offset ever changes its meaning.
 *
 * A join replaces a segment by itself plus its successors, and then deletes those. A writer joins only its own.
 */
export class SegmentAppender {
  readonly #log: StoredObject
  #key: string
  #end = 0
  /** The end comes from a listing, so its key may be free only because another writer has joined it since. */
  #isEndListed = false
  /** The latest segments of this writer that follow each other. */
  #own: { readonly key: string; readonly content: Buffer }[] = []

  constructor(log: StoredObject) {
    this.#log = log
    this.#key = log.key
  }

  /** After a failure, call it again with the same content: the write may have arrived, and is then recognised. */
  async append(content: Buffer): Promise<void> {
    while (!(await this.#tryCreate(content))) {
      const segments = await listSegments(this.#log)
      this.#own = []
      this.#end = endOf(segments)
      this.#key = segments.length === 0 ? this.#log.key : segmentKey(this.#log.key, this.#end)
      this.#isEndListed = true
    }
    this.#own.push({ key: this.#key, content })
    this.#end += content.length
    this.#key = segmentKey(this.#log.key, this.#end)
    this.#isEndListed = false
    const isFull = this.#own.reduce((bytes, each) => bytes + each.content.length, 0) >= maxJoinedBytes
    if (this.#own.length >= (isFull ? joinAtEndSegments : joinAtSegments)) await this.#join()
    if (isFull) this.#own = []
  }

  /** Leaves an empty log if nothing was appended, so that readers can tell it from a lost one. */
  async finish(): Promise<void> {
    if (this.#end === 0) await this.#log.store.create(this.#log.key, '')
    else if (this.#own.length >= joinAtEndSegments) await this.#join()
  }

  async #tryCreate(content: Buffer): Promise<boolean> {
    const { store } = this.#log
    const isStored =
      (await store.create(this.#key, content)) ||
      (await store.get(this.#key, { start: 0, length: content.length + 1 }))?.equals(content) === true
    if (!isStored || !this.#isEndListed) return isStored
    if ((await listSegments(this.#log)).some(({ key }) => key === this.#key)) return true
    await store.deleteObjects([this.#key])
    return false
  }

  /** Never rejects: the log reads the same at every step. */
  async #join(): Promise<void> {
    const { store } = this.#log
    const [first, ...others] = this.#own
    if (first === undefined) return
    const content = Buffer.concat(this.#own.map((each) => each.content))
    try {
      await store.put(first.key, content)
      await store.deleteObjects(others.map(({ key }) => key))
      this.#own = [{ key: first.key, content }]
    } catch {
      // The write may still arrive, and must not shorten a later join. So this segment is not joined again.
      this.#own = []
    }
  }
}
