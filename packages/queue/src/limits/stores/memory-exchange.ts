import { lineTiming, type LineClaim, type LineAnswer, type LineExchange } from '@celeriac/core'
import { holdHolder, isRateKey, parseLine, readRule, type LinePart } from './line-text.ts'
import { MemoryCalls } from './memory-calls.ts'
import { acquireLease, findLeases, findNextTurn, openQueue } from './memory-state.ts'
import type { LimitState, QueueLines, StoredCall } from './memory-state.ts'
import { rank, rankIn, unrank, unrankIn } from './ranking.ts'

/** Frees a lease or an unused turn, and wakes the key's gate in every queue. */
export function release(state: LimitState, key: string, holder: string, now: number): void {
  const turn = state.turns.get(key)
  if (turn?.holder === holder)
    state.turns.set(key, { ...turn, expiresAt: turn.expiresAt - (turn.intervalMs ?? 0), holder: '' })
  state.leases.get(key)?.ends.delete(holder)
  for (const queue of state.waiters.get(key)?.byName.keys() ?? []) wakeGate(state, queue, key, now)
}

function wakeGate(state: LimitState, name: string, key: string, now: number): void {
  const { gates, due } = openQueue(state, name)
  if (!gates.has(key)) unrankIn(state.waiters, key, name)
  else if ((due.byName.get(key)?.score ?? Infinity) > now) rank(due, key, now)
}

/** One exchange on the state in memory. This is the reference for the scripts of Redis and PostgreSQL. */
export class MemoryExchange {
  readonly #state: LimitState
  readonly #request: LineExchange
  readonly #now: number
  readonly #queue: QueueLines
  readonly #calls: MemoryCalls
  readonly #claims: LineClaim[] = []
  /** New calls without a group, which are not stored if they start at once. */
  readonly #fresh = new Set<string>()

  constructor(state: LimitState, request: LineExchange, now: number) {
    this.#state = state
    this.#request = request
    this.#now = now
    this.#queue = openQueue(state, request.queue)
    this.#calls = new MemoryCalls(state, now)
  }

  run(): LineAnswer {
    const [request, queue, now] = [this.#request, this.#queue, this.#now]
    for (const { key, holder } of request.releases) release(this.#state, key, holder, now)
    for (const end of request.ends) this.#calls.end(end)
    this.#returnExpired()
    for (const entry of request.entries)
      if (this.#calls.add(request.queue, entry) && entry.group === '') this.#fresh.add(entry.id)
    this.#applyRules()
    for (let step = 0; step < lineTiming.steps && this.#claims.length < request.slots; step++)
      if (!this.#tryNextLine()) break
    for (const { name, score } of queue.reviews.sorted.slice(0, request.reviews)) {
      if (score > now) break
      unrank(queue.reviews, name)
      this.#claim(this.#find(name), '', 0)
    }
    const untilFirst = (...times: (number | undefined)[]): number | null => {
      const first = Math.min(...times.filter((time) => time !== undefined))
      return first === Infinity ? null : Math.max(0, first - now)
    }
    return {
      now,
      claims: this.#claims,
      waiting: queue.ids.size - queue.claimed.sorted.length,
      readyInMs: queue.ready.sorted.length > 0 ? 0 : untilFirst(queue.due.sorted[0]?.score),
      reviewInMs: untilFirst(queue.reviews.sorted[0]?.score, queue.claimed.sorted[0]?.score),
    }
  }

  #find(id: string): StoredCall {
    return this.#state.calls.get(id) as StoredCall
  }

  #returnExpired(): void {
    const { claimed } = this.#queue
    for (let first = claimed.sorted[0]; first && first.score <= this.#now; first = claimed.sorted[0]) {
      const { id, holder, isReview } = this.#find(first.name) as StoredCall & { readonly holder: string }
      const end = findLeases(this.#state, `claim:${holder}`, this.#now).get(holder)
      if (end !== undefined) rank(claimed, id, end)
      else this.#calls.end({ id, holder, outcome: isReview ? 'returned' : 'interrupted' })
    }
  }

  /** While old and new workers take turns, the text is cleared, so that the last of them wakes the lines once more. */
  #applyRules(): void {
    const [queue, now, text] = [this.#queue, this.#now, JSON.stringify(this.#request.rules)]
    if (queue.rules.text === text) return
    const isTooSoon = now - queue.rules.changedAt < lineTiming.rulesMs
    queue.rules = isTooSoon ? { ...queue.rules, text: '' } : { text, changedAt: now }
    if (!isTooSoon) for (const key of queue.gates.keys()) rank(queue.due, key, now)
  }

  /** Each gate that is due lets one line out. That line wakes the gate again unless the same key stops it. */
  #openGates(): void {
    const { due, gates, ready } = this.#queue
    for (let gate = due.sorted[0]; gate && gate.score <= this.#now; gate = due.sorted[0]) {
      unrank(due, gate.name)
      const line = gates.get(gate.name)?.sorted[0]
      if (line === undefined) continue
      unrankIn(gates, gate.name, line.name)
      rank(ready, line.name, line.score, line.tie)
    }
  }

  /** Returns false if no line is ready. */
  #tryNextLine(): boolean {
    const [state, queue, name] = [this.#state, this.#queue, this.#request.queue]
    this.#openGates()
    const line = queue.ready.sorted[0]
    if (line === undefined) return false
    unrank(queue.ready, line.name)
    const parts = parseLine(line.name)
    const head = queue.lines.get(line.name)?.sorted[0]
    const stop = head && parts.map((part) => this.#findStop(part)).find((each) => each !== null)
    if (stop) {
      rankIn(queue.gates, stop.key, line.name, line.score, line.tie)
      rank(queue.due, stop.key, stop.until)
      if (!state.waiters.get(stop.key)?.byName.has(name)) rankIn(state.waiters, stop.key, name, this.#now, 0)
    } else if (head !== undefined) this.#start(this.#find(head.name), parts)
    for (const { key } of parts) if (key !== stop?.key) wakeGate(state, name, key, this.#now)
    return true
  }

  #findStop({ rule, key }: LinePart): { readonly key: string; readonly until: number } | null {
    const [state, now, limit] = [this.#state, this.#now, readRule(this.#request.rules, rule)]
    if (limit === undefined) return null
    let until = now
    if (isRateKey(key)) until = findNextTurn(state, key, limit, now) - lineTiming.nearTurnMs
    else {
      const ends = findLeases(state, key, now)
      until = ends.get(holdHolder) ?? (ends.size >= limit ? Math.min(...ends.values()) : now)
    }
    if (until <= now) until = this.#findYield(key)
    return until > now ? { key, until } : null
  }

  /** Until when the key is left to a queue that has waited longer. A queue without a free worker soon loses that right. */
  #findYield(key: string): number {
    for (const { name, score } of this.#state.waiters.get(key)?.sorted.slice() ?? []) {
      if (name === this.#request.queue || score > this.#now - lineTiming.sliceMs) break
      const { due } = openQueue(this.#state, name)
      if (!due.byName.has(key)) continue
      wakeGate(this.#state, name, key, this.#now)
      const until = (due.byName.get(key)?.score ?? 0) + lineTiming.yieldMs
      if (until > this.#now) return until
    }
    return 0
  }

  #start(call: StoredCall, parts: readonly LinePart[]): void {
    const [state, queue, now] = [this.#state, this.#queue, this.#now]
    const { rules, leaseMs } = this.#request
    const holder = this.#nextHolder
    let startAt = now
    for (const { rule, key } of parts) {
      const limit = readRule(rules, rule)
      if (limit !== undefined && isRateKey(key)) startAt = findNextTurn(state, key, limit, startAt)
    }
    for (const { rule, key } of parts) {
      const limit = readRule(rules, rule)
      unrankIn(state.waiters, key, call.queue)
      if (limit === undefined) continue
      if (isRateKey(key)) state.turns.set(key, { expiresAt: startAt + limit, intervalMs: limit, holder })
      else acquireLease(state, { key, holder, max: limit, leaseMs }, now)
    }
    unrankIn(queue.lines, call.line, call.id)
    const next = queue.lines.get(call.line)?.sorted[0]
    if (next !== undefined) rank(queue.ready, call.line, next.score, ++state.ticks)
    call.isPinned = true
    this.#claim(call, call.line, startAt - now)
  }

  get #nextHolder(): string {
    return `${this.#request.token}.${this.#claims.length}`
  }

  #claim(call: StoredCall, line: string, startInMs: number): void {
    const { id, group, note, generation, returns } = call
    const holder = this.#nextHolder
    const isDirect = line !== '' && this.#fresh.has(id)
    const message = isDirect ? null : call.message
    this.#claims.push({ id, holder, line, group, note, generation, returns, message, startInMs })
    if (isDirect) {
      this.#state.calls.delete(id)
      this.#queue.ids.delete(id)
      return
    }
    Object.assign(call, { holder, isReview: line === '' })
    rank(this.#queue.claimed, id, this.#now + this.#request.leaseMs)
  }
}
