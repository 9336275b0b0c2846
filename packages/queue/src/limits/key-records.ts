import { decodeJson, encodeJson, type TaskFailure, type TaskValue } from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import type { HandlerOutcome } from '../worker/plain/handler-outcome.ts'
import type { KeyedEnd } from '../worker/plain/settling/settler.ts'
import { emptyState, keptMs, type KeyState, type Outcome } from './key-state.ts'
import type { StoreLink } from './store-link.ts'
import type { MergeLimit } from './task-limits.ts'

/** A burst of keys must not queue up at the store, where it would delay renewals and look like an outage. */
const mostAtOnce = 8

/** Reads and changes the records of unique and debounced keys. */
export class KeyRecords {
  readonly #link: StoreLink
  /** Changes of one key follow one another, so that a burst does not compete with itself and keeps its order. */
  readonly #lastChanges = new Map<string, Promise<unknown>>()
  readonly #queued: (() => void)[] = []
  #active = 0

  constructor(link: StoreLink) {
    this.#link = link
  }

  /** Applies `change` atomically. It is called again if another worker wrote first. */
  update<Result extends { readonly state: KeyState }>(
    limit: MergeLimit,
    change: (state: KeyState, now: number) => Result,
  ): Promise<Result> {
    const { key } = limit
    // A failure is passed down the line: each change would otherwise wait for a timeout of its own.
    const result = (this.#lastChanges.get(key) ?? Promise.resolve()).then(() =>
      this.#inTurn(() => this.#swap(limit, change)),
    )
    this.#lastChanges.set(key, result)
    const forget = (): void => {
      if (this.#lastChanges.get(key) === result) this.#lastChanges.delete(key)
    }
    result.then(forget, forget)
    return result
  }

  async #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const mustQueue = this.#active >= mostAtOnce
    if (mustQueue) await new Promise<void>((resolve) => this.#queued.push(resolve))
    else this.#active += 1
    try {
      if (mustQueue && !this.#link.isUp)
        throw new AppError('STORE_UNAVAILABLE', 'the limit store is unreachable')
      return await work()
    } finally {
      const next = this.#queued.shift()
      if (next === undefined) this.#active -= 1
      else next()
    }
  }

  async #swap<Result extends { readonly state: KeyState }>(
    limit: MergeLimit,
    change: (state: KeyState, now: number) => Result,
  ): Promise<Result> {
    const { key } = limit
    for (;;) {
      const { value, version, now } = await this.#link.call((store) => store.readRecord(key))
      const before = value === null ? emptyState : (JSON.parse(value) as KeyState)
      const result = change(before, now)
      const { state } = result
      if (state === before) return result
      const swap = {
        key,
        expected: version,
        value: JSON.stringify(state),
        keepMs: Math.max(keptMs, Math.max(state.keepUntil ?? 0, state.owner?.deadline ?? 0) - now),
      }
      if (await this.#link.call((store) => store.swapRecord(swap))) return result
    }
  }
}

/** @throws AppError BROKER_MESSAGE_UNENCODABLE */
export const encodeOutcome = (isSuccess: boolean, value: TaskValue | TaskFailure): Outcome => ({
  isSuccess,
  text: encodeJson(value, { nonFinite: 'write' }),
})

export const toOutcome = (end: KeyedEnd | undefined): Outcome | null =>
  end?.outcome ? encodeOutcome(end.outcome.kind === 'returned', end.outcome.value) : null

const resultNotKept: TaskFailure = {
  exception: {
    exc_type: 'ResultNotKept',
    exc_module: 'celeriac.errors',
    exc_message: [
      'another call of this key has done the work, but its result was not kept; if you need the result, make a new call',
    ],
  },
  traceback: null,
}

export function decodeOutcome({ isSuccess, text, isDropped }: Outcome): HandlerOutcome {
  if (isDropped === true) return { kind: 'failed', failure: resultNotKept }
  const value = decodeJson(text)
  return isSuccess
    ? { kind: 'returned', value }
    : { kind: 'failed', failure: value as unknown as TaskFailure }
}
