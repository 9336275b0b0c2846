import { wordsOf, type CanvasPlan, type SignatureDict } from '@celeriac/celery'
import { isPrivate } from '../history/shared-outcomes.ts'
import { identifyChild } from '../identity/identify-canvas.ts'
import { Abandoned } from '../worker/delivery/patience.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import { markSensitive } from '../worker/plain/settling/sensitive-steps.ts'
import { StepRunner } from '../worker/plain/settling/step-runner.ts'
import type { CallJournal } from './call-journal.ts'
import { checkWait, readAnswer, type Pending } from './check-wait.ts'
import { hiddenArguments, hideArguments } from './child-signatures.ts'
import { answerExchangeOf, answerKeyOf, planChildren } from './children.ts'
import type { DurableDeps } from './durable-deps.ts'
import { keptMs, never, type JournalRecord, type StepState } from './journal-records.ts'
import { StepError, type StepOutcome, type WaitRequest } from './step-protocol.ts'

const explainUnsent = ({ label }: StepState, error: unknown): Error =>
  error instanceof Abandoned
    ? error
    : new StepError(`the call of the step "${label}" cannot be sent: ${wordsOf(error)}`)

const noResults: ReadonlyMap<string, StepOutcome> = new Map()

/** The sleeps, events and children that one run of a handler has asked for, and that are not over. */
export class OpenWaits {
  readonly #task: PlainTask
  readonly #journal: CallJournal
  readonly #deps: DurableDeps
  /** The journals that each step watches. */
  readonly #open = new Map<StepState, Pending>()

  constructor(task: PlainTask, journal: CallJournal, deps: DurableDeps) {
    this.#task = task
    this.#journal = journal
    this.#deps = deps
  }

  get hasOpen(): boolean {
    return this.#open.size > 0
  }

  get dueAt(): number {
    return Math.min(
      never,
      ...[...this.#open].flatMap(([{ dueAt = never }, { reviewAt = never }]) => [dueAt, reviewAt]),
    )
  }

  get watches(): readonly string[] {
    return [...this.#open.values()].flatMap(({ watches }) => watches)
  }

  /** Begins the new waits, and gives the records of all that are over, earliest first. It adds the steps to try again to `due`. */
  async update(requests: readonly WaitRequest[], due: string[]): Promise<readonly JournalRecord[]> {
    const [journal, deps] = [this.#journal, this.#deps]
    const { now } = await deps.insist(() => deps.journal.read('clock'))
    await this.#begin(requests, now)
    const checks = [...this.#open.keys()].map(async (step) => {
      const check = await checkWait(step, journal.state, now, deps)
      if ('watches' in check) this.#open.set(step, check)
      else this.#open.delete(step)
      if (!('watches' in check) && step.kind === 'step') due.push(step.name)
      return 'watches' in check || step.kind === 'step' ? [] : [{ ...check, step }]
    })
    const over = (await Promise.all(checks)).flat().sort((left, right) => left.at - right.at)
    return over.map(({ step, outcome }) => journal.recordOutcome(step.name, step.kind, outcome))
  }

  /** Lets the answers of a step expire now that its outcome is recorded. They expire later if this fails. */
  dropAnswers(name: string): void {
    const { state, run } = this.#journal
    const step = state.steps.get(name)
    if (step?.children === undefined) return
    const { results, parts = [] } = step.children
    const keys = results.map((_, member) => answerKeyOf(state.journalId, step, member))
    // A retry needs the parts of a failed step.
    for (const key of step.outcome?.failure === undefined ? [...keys, ...parts] : keys)
      this.#deps.journal.write({ key, action: 'open', run, entries: [], keepMs: 0 }).catch(() => undefined)
  }

  /** A child is recorded, published, and recorded as sent. A crash in between publishes it again under the same id. */
  async #begin(requests: readonly WaitRequest[], now: number): Promise<void> {
    const journal = this.#journal
    const runner = new StepRunner(this.#deps, this.#task.call, this.#task.queue)
    const began: JournalRecord[] = []
    const unsent = new Map<StepState, CanvasPlan>()
    for (const { name, kind, seconds, signature, failure } of requests) {
      const known = journal.state.steps.get(name)
      const isSent = known?.isSent === true
      const ownDueAt = Math.min(never, now + Math.ceil(Math.max(0, seconds ?? Infinity) * 1_000))
      const dueAt =
        (kind === 'call' && !isSent) || failure !== undefined ? ownDueAt : (known?.dueAt ?? ownDueAt)
      let step: StepState = isSent ? known : { ...journal.identify(name, kind), dueAt }
      if (signature !== undefined && !isSent) {
        const whole = this.#plan(step, signature, dueAt - now, runner)
        const finished = step.attempt === 0 ? noResults : await this.#readFinished(whole.children.parts)
        const { plan, children } =
          finished.size === 0 ? whole : this.#plan(step, signature, dueAt - now, runner, finished)
        unsent.set((step = { ...step, children }), plan)
      }
      if (failure !== undefined)
        began.push({
          ...step,
          type: 'began',
          tries: (known?.tries ?? 0) + 1,
          shown: journal.showFailure(failure),
        })
      else if (known?.dueAt === undefined) began.push({ ...step, type: 'began' })
      this.#open.set(step, { watches: [] })
    }
    if (began.length + unsent.size > 0) await journal.append(began)
    const sending = [...unsent].map(async ([step, { steps }]) => {
      await runner
        .run(journal.isSensitive ? markSensitive(steps, () => true) : steps)
        .catch((error: unknown) => {
          throw explainUnsent(step, error)
        })
      await journal.append([{ ...step, type: 'sent', isSent: true }])
    })
    for (const sent of await Promise.allSettled(sending)) if (sent.status === 'rejected') throw sent.reason
  }

  async #readFinished(parts: readonly string[] = []): Promise<ReadonlyMap<string, StepOutcome>> {
    const answers = await Promise.all(
      parts.map(async (key) => [key, await readAnswer(key, this.#deps)] as const),
    )
    return new Map(answers.flatMap(([key, answer]) => (answer === null ? [] : [[key, answer] as const])))
  }

  #plan(
    step: StepState,
    signature: SignatureDict,
    timeoutMs: number,
    runner: StepRunner,
    finished = noResults,
  ): ReturnType<typeof planChildren> {
    const { queue, deliveries } = this.#task
    const isHidden = this.#journal.isSensitive || isPrivate(signature, this.#task, this.#deps.history)
    const route = {
      exchange: answerExchangeOf(this.#deps.topology.prefix),
      routing_key: queue,
      // The child's worker may prefer pickle. An application that does not use JSON may not accept it either.
      ...(deliveries[0].contentType === 'application/json' && { serializer: 'json' }),
      ...(isHidden && hiddenArguments),
    }
    const order = {
      state: this.#journal.state,
      step,
      route,
      finished,
      keepMs: Math.ceil(timeoutMs) + keptMs.event,
    }
    try {
      const now = this.#deps.revoked.timeOfNewCall()
      const occasion = answerKeyOf(order.state.journalId, step, 0)
      const [child] = identifyChild(this.#task.call, [signature, {}], now, occasion)
      return planChildren(isHidden ? (hideArguments(child) as SignatureDict) : child, order, runner.context)
    } catch (error) {
      throw explainUnsent(step, error)
    }
  }
}
