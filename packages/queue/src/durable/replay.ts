/**
 * One run of a durable handler. A single loop does the first of these that applies, once per turn of the event loop:
 *
 *   hand out the earliest recorded outcome ─▶ send what is new to the worker ─▶ wait for running steps ─▶ suspend
 *
 * An outcome reaches the handler only after it is recorded, and in the journal's order, so every run takes the same
 * branches. A suspension leaves the handler's promises pending for ever, so that no `catch` or `finally` sees it.
 */
import { setImmediate } from 'node:timers/promises'
import { journalFull, journalLimits, StepError, Suspended } from './step-protocol.ts'
import type {
  EndedStep,
  KnownStep,
  StepKind,
  StepOutcome,
  StepReply,
  StepRequest,
  WaitRequest,
} from './step-protocol.ts'

/** Waits are checked this often while steps run beside them. */
const pollMs = 250
/** After this time without an answer, the process may have been frozen and replaced, so it asks before a step runs. */
const trustMs = 250

type Ending = { readonly value: unknown } | { readonly error: unknown }

export class Replay {
  journalId = ''
  ending: Ending | null = null
  /** The steps whose promises the handler waits for. A wait that it has only begun does not suspend it. */
  readonly #awaited = new Set<string>()
  readonly #ask: (request: StepRequest) => Promise<StepReply>
  readonly #known = new Map<string, KnownStep & { readonly position?: number }>()
  readonly #asked = new Map<string, (outcome: StepOutcome) => void>()
  /** The outcomes to hand out, by their position. None is before `#cursor`. */
  readonly #ready: (EndedStep | undefined)[] = []
  #cursor = 0
  readonly #waiting = new Set<string>()
  readonly #finished: EndedStep[] = []
  readonly #waits: WaitRequest[] = []
  readonly #onConfirmed: (() => void)[] = []
  /** The failures after which the handler has asked for no further step. */
  #lastFailures: string[] = []
  #running = 0
  #askedAt = 0
  #wake = (): void => {}

  constructor(ask: (request: StepRequest) => Promise<StepReply>) {
    this.#ask = ask
  }

  /** @throws Suspended, StepError */
  open(): Promise<void> {
    return this.#send({ kind: 'open' })
  }

  /** Registers a step, and returns true if it has no outcome yet. @throws StepError */
  add(name: string, kind: StepKind, deliver: (outcome: StepOutcome) => void): boolean {
    const known = this.#known.get(name)
    if (this.#asked.has(name))
      throw new StepError(
        `the step name "${name}" is used twice in one call; in a loop, add the item's id to the name`,
      )
    if (known !== undefined && known.kind !== kind)
      throw new StepError(
        `the step "${name}" was recorded by ctx.${known.kind} and is now a ctx.${kind}; give it a new name`,
      )
    if (known === undefined && this.#known.size >= journalLimits.steps) throw journalFull(name, '1,000 steps')
    if (known === undefined) this.#known.set(name, { name, kind })
    this.#asked.set(name, deliver)
    this.#lastFailures = []
    this.#offer(name)
    this.#wake()
    return known?.outcome === undefined
  }

  runStep(name: string, work: () => Promise<StepOutcome>): void {
    const run = async (): Promise<void> => {
      const outcome = await work()
      this.#finished.push({ name, kind: 'step', outcome })
    }
    const start = (): void => void this.during(run().catch((error: unknown) => this.end({ error })))
    if (performance.now() - this.#askedAt < trustMs) start()
    else this.#onConfirmed.push(start)
  }

  isSent(name: string): boolean {
    return this.#known.get(name)?.isSent === true
  }

  beginWait(wait: WaitRequest): void {
    this.#waiting.add(wait.name)
    this.#waits.push(wait)
  }

  /** The step has a value, but has failed all the same. */
  noteFailed(name: string): void {
    this.#lastFailures.push(name)
  }

  noteAwaited(name: string): void {
    this.#awaited.add(name)
    this.#wake()
  }

  /** Keeps the handler from being suspended until the work has ended. */
  during<Result>(work: Promise<Result>): Promise<Result> {
    this.#running += 1
    return work.finally(() => {
      this.#running -= 1
      this.#wake()
    })
  }

  /** The first ending counts. */
  end(ending: Ending): void {
    this.ending ??= ending
    this.#wake()
  }

  /** Runs the loop until the handler has ended. `blame` names the steps that an error came from. @throws Suspended, StepError */
  async drive(blame: (error: unknown) => readonly string[]): Promise<Ending> {
    for (;;) {
      await setImmediate()
      const { ending } = this
      if (ending === null && this.#deliverNext()) continue
      if (this.#finished.length + this.#waits.length + this.#onConfirmed.length > 0) await this.#sync()
      // After a failure, the steps that are running finish first, so that a retry does not repeat them.
      else if (
        ending !== null &&
        ('value' in ending || ending.error instanceof StepError || this.#running === 0)
      ) {
        await this.#send(this.#describeEnd(ending, blame))
        return ending
      } else if (this.#running === 0 && [...this.#waiting].some((name) => this.#awaited.has(name))) {
        this.end({ error: new Suspended() })
        await this.#send({ kind: 'suspend' })
      } else if (await this.#rest()) await this.#sync()
    }
  }

  #describeEnd(ending: Ending, blame: (error: unknown) => readonly string[]): StepRequest {
    if ('value' in ending)
      return {
        kind: 'end',
        failed: [],
        unread: [...this.#known.keys()].filter((name) => !this.#asked.has(name)),
      }
    const unseen = this.#ready.flatMap((step) => (step?.outcome.failure === undefined ? [] : [step.name]))
    return { kind: 'end', failed: [...this.#lastFailures, ...unseen, ...blame(ending.error)], unread: [] }
  }

  /** Resolves with true if it is time to check the waits. */
  #rest(): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = this.#waiting.size > 0 ? setTimeout(resolve, pollMs, true) : undefined
      this.#wake = () => {
        clearTimeout(timer)
        resolve(false)
      }
    })
  }

  #deliverNext(): boolean {
    for (; this.#cursor < this.#ready.length; this.#cursor++) {
      const step = this.#ready[this.#cursor]
      if (step === undefined) continue
      this.#ready[this.#cursor] = undefined
      if (step.outcome.failure !== undefined) this.#lastFailures.push(step.name)
      this.#asked.get(step.name)?.(step.outcome)
      return true
    }
    return false
  }

  #offer(name: string): void {
    const known = this.#known.get(name)
    if (known?.outcome === undefined || known.position === undefined || !this.#asked.has(name)) return
    this.#ready[known.position] = { name, kind: known.kind, outcome: known.outcome }
    this.#cursor = Math.min(this.#cursor, known.position)
    this.#waiting.delete(name)
  }

  async #sync(): Promise<void> {
    const starts = this.#onConfirmed.splice(0)
    await this.#send({ kind: 'sync', finished: this.#finished.splice(0), waits: this.#waits.splice(0) })
    for (const start of starts) start()
  }

  async #send(request: StepRequest): Promise<void> {
    const askedAt = performance.now()
    const reply = await this.#ask(request)
    if (reply.kind !== 'steps') {
      const error = reply.kind === 'fault' ? new StepError(reply.message) : new Suspended()
      this.end({ error })
      throw error
    }
    this.#askedAt = askedAt
    this.journalId = reply.journalId
    for (const step of reply.steps) {
      this.#known.set(step.name, { ...step, position: this.#ready.push(undefined) - 1 })
      this.#offer(step.name)
    }
  }
}
