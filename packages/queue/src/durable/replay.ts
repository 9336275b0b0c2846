/**
 * One run of a durable handler. A single loop does the first of these that applies, once per turn of the event loop:
 *
 *   hand out the earliest recorded outcome ─▶ send what is new to the worker ─▶ wait for running steps ─▶ suspend
 *
 * An outcome reaches the handler only after it is recorded, and in the journal's order, so every run takes the same
 * branches. A suspension leaves the handler's promises pending for ever, so that no `catch` or `finally` sees it.
 */
import { setImmediate } from 'node:timers/promises'
import { Ignore } from '@celeriac/celery'
import { ExpectedSteps } from './expected-steps.ts'
import type { LookAheadOrder } from './look-ahead.ts'
import { StepNames, type FormerSteps } from './step-names.ts'
import { journalFull, journalLimits, retriedMark, StepError, Suspended } from './step-protocol.ts'
import type {
  EndedStep,
  KeptInput,
  PlacedStep,
  RunNotes,
  RunStart,
  StepGap,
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
/** A step that runs for this long is recorded as begun, so that other code finds it after a crash. */
const slowMs = 100

const noGap: StepGap = { skipped: [], unseen: [], added: [] }

type LookAhead = (order: LookAheadOrder) => Promise<StepGap>

/** A try of a step gives an outcome, or the wait before its next try. */
type Work = (tries: number) => Promise<StepOutcome | WaitRequest>

type Ending = { readonly value: unknown } | { readonly error: unknown }

export class Replay {
  journalId = ''
  ending: Ending | null = null
  readonly expected = new ExpectedSteps()
  readonly names: StepNames
  /** The steps whose promises the handler waits for. A wait that it has only begun does not suspend it. */
  readonly #awaited = new Set<string>()
  readonly #ask: (request: StepRequest) => Promise<StepReply>
  readonly #known = new Map<string, PlacedStep>()
  /** The steps that the journal had when this run began. */
  readonly #recorded = new Set<string>()
  /** The new steps that wait until it is clear that they are not renamed ones. */
  readonly #held: { readonly name: string; readonly kind: StepKind; readonly begin: () => void }[] = []
  readonly #asked = new Map<string, (outcome: StepOutcome) => void>()
  /** The outcomes to hand out, by their position. None is before `#cursor`. */
  readonly #ready: (EndedStep | undefined)[] = []
  #cursor = 0
  readonly #waiting = new Set<string>()
  readonly #finished: EndedStep[] = []
  readonly #waits: WaitRequest[] = []
  readonly #onConfirmed: (() => void)[] = []
  /** Each starts the next try of its step. */
  readonly #retrying = new Map<string, () => void>()
  /** The running steps that are not recorded as begun, with their start times. */
  readonly #unnoted = new Map<string, number>()
  /** The steps that have failed in this run with an error that `retryFor` matches. */
  readonly #retriable: string[] = []
  /** The failures after which the handler has asked for no further step. */
  #lastFailures: string[] = []
  #running = 0
  #askedAt = 0
  #wake = (): void => {}

  constructor(ask: (request: StepRequest) => Promise<StepReply>, formerSteps?: FormerSteps) {
    this.#ask = ask
    this.names = new StepNames(formerSteps)
  }

  /** @throws Suspended, StepError */
  async open(offer?: KeptInput): Promise<RunStart> {
    const start = (await this.#send({ kind: 'open', offer })) as RunStart
    this.names.begin(start.renamed)
    this.expected.begin(start, (name) => this.names.isFormer(name))
    for (const name of [...this.#known.keys(), ...start.expected]) this.#recorded.add(name)
    return start
  }

  /** Gives the name that the step has in the journal. */
  resolve(name: string): string {
    return this.names.resolve(name, this.#isRecorded)
  }

  readonly #isRecorded = (name: string): boolean => this.#recorded.has(name)

  /** @throws Suspended, StepError */
  async report(given: { readonly notes?: RunNotes; readonly isMismatch?: boolean }): Promise<void> {
    await this.#send({ kind: 'sync', finished: [], waits: [], gap: noGap, ...given })
  }

  /** Registers a step, and begins it if it has no outcome yet. @throws StepError */
  add(name: string, kind: StepKind, deliver: (outcome: StepOutcome) => void, begin: () => void): void {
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
    this.expected.noteAsked(name)
    this.#lastFailures = []
    this.#offer(name)
    this.#wake()
    if (known?.outcome !== undefined) return
    if (this.expected.isInDoubt && !this.#recorded.has(name)) this.#held.push({ name, kind, begin })
    else begin()
  }

  runStep(name: string, work: Work): void {
    let tries = this.#known.get(name)?.tries ?? 0
    // This does not use `during`, because its further promises would slow down every step.
    const run = async (): Promise<void> => {
      this.#running += 1
      this.#waiting.delete(name)
      if (tries === 0) this.#unnoted.set(name, performance.now())
      try {
        const outcome = await work(tries++)
        if ('kind' in outcome) return waitForTry(outcome)
        if (outcome.isRetried === true) this.#retriable.push(name)
        this.#finished.push({ name, kind: 'step', outcome })
      } catch (error) {
        this.end({ error })
      } finally {
        this.#unnoted.delete(name)
        this.#running -= 1
        this.#wake()
      }
    }
    const start = (): void => void run()
    const waitForTry = (wait: WaitRequest): void => {
      this.#retrying.set(name, start)
      this.beginWait(wait)
    }
    if (tries > 0) waitForTry({ name, kind: 'step', seconds: 0 })
    // The replay must be over before it shows whether the handler has skipped a step.
    else if (performance.now() - this.#askedAt < trustMs && !this.expected.mayBeSkipped) start()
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
    this.expected.noteFailed(name)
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
    if (this.ending === null) this.expected.noteEnded()
    this.ending ??= ending
    this.#wake()
  }

  /** Runs the loop until the handler has ended. `blame` names the steps that an error came from. @throws Suspended, StepError */
  async drive(blame: (error: unknown) => readonly string[], lookAhead: LookAhead): Promise<Ending> {
    for (;;) {
      await setImmediate()
      this.expected.isAnswering = false
      const { ending } = this
      if (ending === null && this.#deliverNext()) continue
      if (this.#held.length > 0) await this.#checkHeld(lookAhead)
      else if (this.#finished.length + this.#waits.length + this.#onConfirmed.length > 0) await this.#sync()
      // After a failure, the steps that are running finish first, so that a retry does not repeat them.
      else if (
        ending !== null &&
        ('value' in ending || ending.error instanceof StepError || this.#running === 0)
      ) {
        await this.#send(this.#describeEnd(ending, blame))
        return ending
      } else if (this.#running === 0 && [...this.#waiting].some((name) => this.#awaited.has(name))) {
        this.end({ error: new Suspended() })
        await this.#send({
          kind: 'suspend',
          isMismatch: this.expected.isMissingAt('wait'),
          caught: this.#caught,
          notes: this.expected.takeNotes(),
        })
      } else if (await this.#rest()) await this.#sync()
    }
  }

  /** Begins the held steps, unless the worker finds that a recorded step is gone. */
  async #checkHeld(lookAhead: LookAhead): Promise<void> {
    const { expected } = this
    if (expected.isInDoubt) {
      const { missing, last } = expected
      const find: LookAheadOrder['find'] = (given) => {
        const name = this.resolve(given)
        const record = this.#known.get(name) ?? { name, kind: 'step' }
        return { name, record: this.#recorded.has(name) ? record : undefined }
      }
      const work = this.#held.filter(({ kind }) => kind === 'step' || kind === 'call').map(({ name }) => name)
      const found =
        last !== undefined && missing.length > 0
          ? await lookAhead({ missing, last, find })
          : { skipped: [], unseen: missing, added: missing.length > 0 ? [] : work }
      const gap = { ...found, unseen: [...found.unseen, ...expected.noteChecked()] }
      const finished = this.#finished.splice(0)
      await this.#send({ kind: 'sync', finished, waits: [], gap, isMismatch: gap.skipped.length > 0 })
    }
    for (const { begin } of this.#held.splice(0)) begin()
  }

  #describeEnd(ending: Ending, blame: (error: unknown) => readonly string[]): StepRequest {
    const { expected } = this
    if ('value' in ending)
      return { kind: 'end', failed: [], caught: this.#caught, isMismatch: expected.isMissingAt('success') }
    const { error } = ending
    const unseen = this.#ready.flatMap((step) => (step?.outcome.failure === undefined ? [] : [step.name]))
    const failed = [...this.#lastFailures, ...unseen, ...blame(error)]
    return {
      kind: 'end',
      failed,
      caught: error instanceof Error && retriedMark in error ? [] : this.#caught,
      isMismatch: expected.isMissingAt(error instanceof Ignore ? 'success' : 'error'),
      notes: expected.takeNotes({ optional: expected.listOptional(failed) }),
    }
  }

  /** The steps whose retriable errors the handler has awaited, and so may have caught. */
  get #caught(): readonly string[] {
    return this.#retriable.filter((name) => this.#awaited.has(name))
  }

  /** Resolves with true if it is time to check the waits, or to record a slow step. */
  #rest(): Promise<boolean> {
    return new Promise((resolve) => {
      const [first] = this.#unnoted.values()
      const delayMs =
        first === undefined ? pollMs : Math.max(1, Math.ceil(first + slowMs - performance.now()))
      const timer =
        first !== undefined || this.#waiting.size > 0 ? setTimeout(resolve, delayMs, true) : undefined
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
      if (step.outcome.failure !== undefined) this.noteFailed(step.name)
      if (step.name === this.expected.last) this.expected.last = undefined
      this.expected.isAnswering = true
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
    const running: string[] = []
    for (const [name, startedAt] of this.#unnoted)
      if (performance.now() - startedAt >= slowMs && this.#unnoted.delete(name)) running.push(name)
    await this.#send({
      kind: 'sync',
      finished: this.#finished.splice(0),
      waits: this.#waits.splice(0),
      isMismatch: this.#running === 0 && this.expected.isMissingAt('step'),
      notes: this.expected.takeNotes({ running }),
    })
    for (const start of starts) start()
  }

  async #send(given: StepRequest): Promise<RunStart | undefined> {
    let request = given
    if (given.isMismatch === true) request = { gap: { ...noGap, skipped: this.expected.missing }, ...given }
    const renamed = this.names.takeUnnoted()
    if (renamed.length > 0) request = { ...request, notes: { ...request.notes, renamed } }
    const askedAt = performance.now()
    const reply = await this.#ask(request)
    if (reply.kind !== 'steps') {
      const error = reply.kind === 'fault' ? new StepError(reply.message) : new Suspended()
      this.end({ error })
      throw error
    }
    this.#askedAt = askedAt
    if (request.gap !== undefined) this.expected.dismiss(request.gap.skipped)
    this.journalId = reply.journalId
    for (const { name, kind, outcome, isSent, tries } of reply.steps) {
      this.#known.set(name, { name, kind, outcome, isSent, tries, position: this.#ready.push(undefined) - 1 })
      this.#offer(name)
    }
    for (const name of reply.due ?? []) if (this.ending === null) this.#retrying.get(name)?.()
    return reply.start
  }
}
