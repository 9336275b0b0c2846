/**
 * The reference model. It receives what the test did and saw. It collects in `faults` what must never happen (safety), and
 * `findOwed` lists what must happen next without a further step of the test (progress).
 */
import { ids, isOpen, isWaiting, laneOf, type Call, type Run } from './facts.ts'
import * as line from './line-rules.ts'
import type { CallSpec, Scenario } from './scenario.ts'
import * as sharing from './sharing-rules.ts'

export interface Start {
  readonly token: string
  readonly id: string
  readonly retries: number
  readonly worker: string
  readonly at: number
}

export class ReferenceModel {
  readonly calls: Call[] = []
  readonly runs: Run[] = []
  readonly workers = new Set<string>()
  readonly faults: string[] = []
  /** Once the store has lost its data, limits may be exceeded and calls may repeat. */
  isWiped = false
  readonly #scenario: Scenario
  /** On the test clock, a run starts at the very time of its turn. */
  readonly #isPunctual: boolean
  /** For a key that could start a call, the runs of other keys that started instead. */
  readonly #passedOver = new Map<string, Run[]>()
  #turn = 0

  constructor(scenario: Scenario, { isPunctual }: { readonly isPunctual: boolean }) {
    this.#scenario = scenario
    this.#isPunctual = isPunctual
  }

  /** The caller sets `madeTo` once the call is sent. */
  call(spec: CallSpec, now: number, parent?: Call): Call {
    const limits = this.#scenario.tasks.find(({ name }) => name === spec.task) ?? { name: spec.task }
    const times = { madeTurn: ++this.#turn, madeFrom: now, madeTo: Infinity, blockedUntil: now }
    const state = { runs: [], isFiled: false, isSuperseded: false, doubts: 0, overtaken: 0 }
    const call = { ...spec, id: `c${this.calls.length}`, limits, parent, ...times, ...state }
    this.calls.push(call)
    return call
  }

  start({ id, at, ...start }: Start): Run {
    const call = this.calls.find((each) => each.id === id)
    const notBefore = this.#isPunctual ? at : Math.min(at, call.blockedUntil)
    const run: Run = { ...start, call, startTurn: ++this.#turn, startedAt: at, notBefore }
    // The last words of a dead worker arrive late, when the state that they belong to is gone.
    if (this.workers.has(run.worker)) this.#report(`${run.token} started`, this.#checkStart(run))
    else run.outcome = 'lost'
    call.isFiled = false
    call.runs.push(run)
    this.runs.push(run)
    return run
  }

  /** The test is about to let the handler end. */
  end(run: Run, outcome: Run['outcome'], now: number): void {
    this.#noteBlocked(now)
    Object.assign(run, { outcome, endTurn: ++this.#turn, endedAt: now })
    if (outcome === 'lost') run.call.doubts++
  }

  /** `token` is the value or error message that the caller got, or null if the call ended as revoked. */
  answer(call: Call, token: string | null, isFailure: boolean): void {
    const run = token === null ? 'revoked' : this.runs.find((each) => each.token === token)
    this.#report(`${call.id} got ${token ?? 'revoked'}`, this.#checkAnswer(call, run, isFailure))
    call.answer = { run, turn: ++this.#turn }
  }

  /** Every worker has heard of the revocation. */
  confirmRevocation(call: Call): void {
    if (call.doubts === 0 && !this.isWiped && this.#isBlocked(call)) call.revocation = 'certain'
    if (this.workers.size === 0 || this.#isPunctual) call.revocation = 'certain'
  }

  addWorker(name: string, now: number): void {
    this.#noteBlocked(now)
    this.workers.add(name)
  }

  /** The worker is about to be killed or aborted. */
  loseWorker(name: string, now: number): void {
    const wasAtRest = this.hasRoom && this.findOwed(now).length === 0
    for (const run of this.runs) if (run.worker === name && isOpen(run)) this.end(run, 'lost', now)
    for (const call of this.calls) {
      const mayBeClaimed = !wasAtRest || call.limits.rate || call.limits.debounce || call.runs.length > 0
      if (call.isFiled ? call.answer === undefined && mayBeClaimed : !call.runs.some(isOpen)) call.doubts++
    }
    this.workers.delete(name)
  }

  /** A stopping worker has sent the call to the end of its queue, which it may do on RabbitMQ unless the call is stored. */
  sendBack(id: string): void {
    const call = this.calls.find((each) => each.id === id)
    if (this.#scenario.broker === 'RabbitMQ' && !call.isFiled) call.returnedTurn = ++this.#turn
  }

  /** Every waiting call has been seen in its line. */
  file(now: number): void {
    for (const call of this.calls.filter(({ runs }) => !runs.some(isOpen))) {
      call.isFiled = true
      call.filedTurn ??= ++this.#turn
    }
    for (const call of this.calls.filter(({ limits, runs }) => limits.debounce && runs.length === 0)) {
      const peers = this.#peers(call, 'sharing')
      const cannotStart = now < sharing.earliestDue(call, peers) || line.countOpen(peers) > 0
      if (cannotStart && sharing.hasSuccessor(call, peers)) call.isSuperseded = true
    }
  }

  /** A call may sit in the prefetch of a full worker, so progress is owed only while every worker has a free slot. */
  get hasRoom(): boolean {
    return this.workers.size > 0 && [...this.workers].every((name) => !this.#isFull(name))
  }

  findOwed(now: number): string[] {
    if (!this.hasRoom) return []
    return this.calls.filter(isWaiting).flatMap((call) => {
      const last = call.runs.at(-1)?.outcome
      if (last === 'succeed' || last === 'fail')
        return call.doubts > 0 && this.#isBlocked(call) ? [] : [`${call.id} has run and must end`]
      if (call.revocation !== undefined && call.runs.length === 0) return [`${call.id} must end as revoked`]
      return this.#isBlocked(call) || now < this.#dueAt(call) ? [] : [`${call.id} must start or end`]
    })
  }

  /** Every call has ended. */
  finish(): void {
    for (const call of this.calls.filter(({ limits }) => limits.debounce && this.#isPunctual))
      this.#report(`${call.id} ended`, sharing.checkBurstRan(call, this.#peers(call, 'sharing')))
  }

  *#checkStart(run: Run): Generator<string> {
    const { call } = run
    const { concurrency, rate, unique, debounce } = call.limits
    if (call.revocation === 'certain') yield 'revoked: a revoked call must not run'
    if (this.isWiped) return
    if (call.runs.filter(({ retries }) => retries === run.retries).length > call.doubts)
      yield 'once: this attempt has run before, and no worker was lost with it'
    const [peers, sharers] = [this.#peers(call, 'concurrency'), this.#peers(call, 'sharing')]
    if (concurrency && line.countOpen(peers) >= concurrency.max) yield 'concurrency: the key has no free turn'
    if (concurrency?.ordered) yield* line.checkOrdered(call, peers)
    if (rate) yield* line.checkRate(run, this.#peers(call, 'rate'))
    if (line.countOpen(sharers) > 0) yield `${unique ? 'unique' : 'debounce'}: runs of one key overlap`
    if (unique) yield* sharing.checkUniqueStart(call, sharers)
    if (debounce) yield* sharing.checkDebouncedStart(call, sharers, run.startedAt)
    if ((concurrency || rate) && line.hasPlace(call)) yield* this.#checkPlace(call)
    if (concurrency && this.#scenario.maxWorkers === 1) yield* this.#checkTurns(run)
  }

  *#checkPlace(call: Call): Generator<string> {
    const { concurrency, rate } = call.limits
    const ahead = line.findAhead(call, this.calls, this.#scenario.maxWorkers)
    const fault = `priority: ${ids(ahead)} must start first, by priority and then age`
    // Turns that are free together may be seen to start in any order.
    const free = concurrency ? concurrency.max - line.countOpen(this.#peers(call, 'concurrency')) : Infinity
    if (!rate && ahead.length >= Math.max(1, free)) yield fault
    // A rate gives turns at any time, so one may have been on its way when the other call was filed.
    if (rate && (this.#scenario.maxWorkers === 1 || concurrency?.max === 1))
      if (ahead.filter((other) => ++other.overtaken > (this.#isPunctual ? 0 : 2)).length > 0) yield fault
  }

  /** While a key could start a call, no other key gets more than a round of the worker's slots. */
  *#checkTurns(run: Run): Generator<string> {
    const own = laneOf(run.call, 'concurrency')
    const ready = this.calls.filter(
      (call) =>
        call.isFiled &&
        call.limits.concurrency &&
        !call.limits.rate &&
        isWaiting(call) &&
        line.hasPlace(call) &&
        call.urgency >= run.call.urgency &&
        this.#peers(call, 'concurrency').every((peer) => peer.doubts === 0 && !peer.runs.some(isOpen)) &&
        !call.limits.concurrency.ordered,
    )
    this.#passedOver.delete(own)
    for (const lane of new Set(ready.map((call) => laneOf(call, 'concurrency')))) {
      if (lane === own || !run.call.isFiled) continue
      const runs = [...(this.#passedOver.get(lane) ?? []), run]
      this.#passedOver.set(lane, runs)
      if (runs.filter(({ call }) => laneOf(call, 'concurrency') === own).length > this.#scenario.slots + 2)
        yield `turns: ${own} starts call after call while ${lane} waits`
    }
  }

  *#checkAnswer(call: Call, run: Run | 'revoked' | undefined, isFailure: boolean): Generator<string> {
    if (run === undefined) return yield 'result: no run produced it'
    if (run === 'revoked') return call.revocation === undefined && (yield 'result: it was not revoked')
    if (run.outcome !== (isFailure ? 'fail' : 'succeed')) yield `result: that run's outcome is ${run.outcome}`
    if (run.call === call) return
    if (!this.#peers(call, 'sharing').includes(run.call))
      yield 'result: it is the result of another key or call'
    else if (call.limits.debounce) yield* sharing.checkDebouncedAnswer(call, run)
    else if (run.call.doubts === 0 && !this.isWiped) yield* sharing.checkUniqueAnswer(call, run)
  }

  /** Whether only a step of the test can let the call start. */
  #isBlocked(call: Call): boolean {
    if ([...this.workers].every((name) => this.#isFull(name)) || call.runs.some(isOpen)) return true
    const { concurrency } = call.limits
    if (concurrency && line.countOpen(this.#peers(call, 'concurrency')) >= concurrency.max) return true
    return line.countOpen(this.#peers(call, 'sharing')) > 0
  }

  #dueAt(call: Call): number {
    const { rate, debounce } = call.limits
    const starts = this.#peers(call, 'rate').flatMap(({ runs }) => runs.map(({ startedAt }) => startedAt))
    const burstEnd = debounce ? sharing.latestDue(call, this.#peers(call, 'sharing')) : 0
    return Math.max(burstEnd, rate ? Math.max(...starts) + 1_000 / rate.limit : 0)
  }

  #noteBlocked(now: number): void {
    for (const call of this.calls)
      if (call.answer === undefined && call.doubts === 0 && this.#isBlocked(call)) call.blockedUntil = now
  }

  #isFull(worker: string): boolean {
    return this.runs.filter((run) => run.worker === worker && isOpen(run)).length >= this.#scenario.slots
  }

  #peers(call: Call, limit: Parameters<typeof laneOf>[1]): readonly Call[] {
    const lane = laneOf(call, limit)
    return lane === undefined ? [] : this.calls.filter((other) => laneOf(other, limit) === lane)
  }

  #report(event: string, faults: Iterable<string>): void {
    for (const fault of faults) this.faults.push(`${fault} (${event})`)
  }
}
