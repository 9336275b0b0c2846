import { lineTiming, type ClaimEnd, type CopyCheck, type CopyState, type LineEntry } from '@celeriac/core'
import { endKeptMs, parseLine } from './line-text.ts'
import { openQueue, type LimitState, type StoredCall } from './memory-state.ts'
import { rank, rankIn, unrank, unrankIn } from './ranking.ts'

/** Puts stored calls in their lines and groups, and takes them out. `redis-line-scripts.ts` has the same steps. */
export class MemoryCalls {
  readonly #state: LimitState
  readonly #now: number

  constructor(state: LimitState, now: number) {
    this.#state = state
    this.#now = now
  }

  /** Returns true if the call is new. */
  add(queue: string, entry: LineEntry): boolean {
    const state = this.#state
    const known = state.calls.get(entry.id)
    if (known !== undefined && known.generation >= entry.generation) return false
    if (known !== undefined) {
      this.#lift(known)
      if (known.group !== entry.group) this.#leaveGroup(known, false)
      openQueue(state, known.queue).ids.delete(known.id)
    }
    const { age = ++state.ticks, isPinned = false } = known ?? {}
    const dueAt = this.#now + entry.delayMs
    const call = { ...entry, queue, age, dueAt, holder: null, isReview: false, isPinned, returns: 0 }
    state.calls.set(call.id, call)
    openQueue(state, queue).ids.add(call.id)
    this.#place(call)
    return known === undefined
  }

  end({ id, holder, outcome, place }: ClaimEnd): void {
    const call = this.#state.calls.get(id)
    if (call?.holder !== holder) return
    if (outcome === 'ended' || outcome === 'answered') return this.remove(call, outcome === 'answered')
    this.#lift(call)
    if (outcome === 'interrupted') call.returns += 1
    if (place !== undefined) {
      if (!call.isReview && call.line.includes('#') && place.line !== '' && place.line !== call.line)
        this.#reviewLine(call)
      if (place.group !== call.group) this.#leaveGroup(call, false)
      Object.assign(call, place, { dueAt: this.#now + place.delayMs })
    }
    this.#place(call)
  }

  remove(call: StoredCall, isAnswered: boolean): void {
    const [state, now] = [this.#state, this.#now]
    this.#lift(call)
    this.#leaveGroup(call, isAnswered)
    state.calls.delete(call.id)
    openQueue(state, call.queue).ids.delete(call.id)
    if (call.hasCopy) state.ended.set(call.id, { at: now, expiresAt: now + endKeptMs.unchecked })
  }

  wake(prefixes: readonly string[]): number {
    const woken = this.#findWaiting(({ id }) => prefixes.some((prefix) => id.startsWith(prefix)))
    for (const call of woken) this.#review(call)
    return woken.length
  }

  purge(queue: string): number {
    const purged = this.#findWaiting((call) => call.queue === queue)
    for (const call of purged.toReversed()) this.remove(call, false)
    return purged.length
  }

  checkCopy({ id, storedAt }: CopyCheck): CopyState {
    if (this.#state.calls.has(id)) return 'stored'
    const ended = this.#state.ended.get(id)
    if (ended === undefined || ended.at < storedAt) return 'lost'
    ended.expiresAt = this.#now + endKeptMs.checked
    return 'ended'
  }

  #findWaiting(isMeant: (call: StoredCall) => boolean): readonly StoredCall[] {
    return [...this.#state.calls.values()].filter((call) => call.holder === null && isMeant(call))
  }

  #place(call: StoredCall): void {
    const { calls, leaders, followers } = this.#state
    const leader = calls.get(leaders.get(call.group) ?? '')
    if (leader !== undefined && leader !== call) {
      const follower = leader.isPinned || leader.rank <= call.rank ? call : leader
      // A claimed leader takes its place among the followers when it is returned.
      if (follower.holder === null) {
        this.#lift(follower)
        rankIn(followers, call.group, follower.id, follower.rank, follower.age)
      }
      if (follower === call) return
    }
    if (call.group !== '') leaders.set(call.group, call.id)
    const queue = openQueue(this.#state, call.queue)
    if (call.line === '') return rank(queue.reviews, call.id, call.dueAt, call.age)
    rankIn(queue.lines, call.line, call.id, call.priority, call.age)
    if (queue.lines.get(call.line)?.sorted[0]?.name !== call.id) return
    for (const { key } of parseLine(call.line)) unrankIn(queue.gates, key, call.line)
    rank(queue.ready, call.line, call.priority, ++this.#state.ticks)
  }

  /** Takes the call from wherever it is. An emptied line is dropped when its turn comes. */
  #lift(call: StoredCall): void {
    const queue = openQueue(this.#state, call.queue)
    unrank(queue.claimed, call.id)
    unrank(queue.reviews, call.id)
    unrankIn(queue.lines, call.line, call.id)
    unrankIn(this.#state.followers, call.group, call.id)
    call.holder = null
  }

  #review(call: StoredCall): void {
    this.#lift(call)
    rank(openQueue(this.#state, call.queue).reviews, call.id, this.#now, call.age)
  }

  #reviewLine({ queue, line }: StoredCall): void {
    const waiting = openQueue(this.#state, queue).lines.get(line)?.sorted ?? []
    for (const { name } of waiting.slice(0, lineTiming.revalued))
      this.#review(this.#state.calls.get(name) as StoredCall)
  }

  #leaveGroup({ id, group }: StoredCall, isAnswered: boolean): void {
    const { calls, leaders, followers } = this.#state
    if (leaders.get(group) !== id) return
    leaders.delete(group)
    // The last of a large batch leads the rest, and releases them when it is answered.
    for (let left = isAnswered ? lineTiming.steps : 1; left > 0; left--) {
      const next = calls.get(followers.get(group)?.sorted[0]?.name ?? '')
      if (next === undefined) return
      if (left === 1) leaders.set(group, next.id)
      if (isAnswered) this.#review(next)
      else {
        this.#lift(next)
        this.#place(next)
      }
    }
  }
}
