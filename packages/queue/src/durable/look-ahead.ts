/**
 * A new step that comes before recorded ones was either added or renamed. Only the steps after it tell which, and it must
 * not run until that is known. So the handler is replayed once more, without running any step. A new step answers with a
 * placeholder, and the replay ends if the handler computes with that.
 */
import { setImmediate } from 'node:timers/promises'
import { silentLogger } from '@celeriac/runtime'
import type { TaskContext } from '../worker/plain/app/task-context.ts'
import type { DurableContext } from './durable-context.ts'
import { rebuildError } from './error-fields.ts'
import {
  journalLimits,
  type PlacedStep,
  type StepGap,
  type StepKind,
  type StepOutcome,
} from './step-protocol.ts'
import { decodeEvent, decodeValue } from './step-values.ts'

/** The handler may await I/O outside steps, or a lock that its real run holds. */
const longestSilenceMs = 5_000

export interface LookAheadOrder {
  /** The recorded steps that the handler has not asked for yet. */
  readonly missing: readonly string[]
  /** The step that was recorded last. Whatever follows it is new to the call. */
  readonly last: string | undefined
  /** Gives the journal's name for a step, and its record if it has one. */
  find(name: string): { readonly name: string; readonly record: PlacedStep | undefined }
}

export class LookAhead {
  readonly #order: LookAheadOrder
  readonly #missing: Set<string>
  readonly #added: string[] = []
  readonly #answers: { readonly position: number; readonly give: () => void }[] = []
  #hasReachedLast = false
  #isBlocked = false
  #isOver = false
  #hasReadPlaceholder = false
  #hasReturned = false
  #wake = (): void => {}

  constructor(order: LookAheadOrder) {
    this.#order = order
    this.#missing = new Set(order.missing)
  }

  /** Never rejects. */
  async run(handler: (context: DurableContext) => unknown, context: TaskContext): Promise<StepGap> {
    const onReturn = (): void => {
      this.#hasReturned = !this.#isOver && !this.#hasReadPlaceholder
      this.#end()
    }
    void new Promise((resolve) => resolve(handler(this.#createContext(context)))).then(onReturn, this.#end)
    for (let asked = 0; asked < 2 * journalLimits.steps; asked++) {
      await setImmediate()
      if (this.#isOver || this.#missing.size === 0) break
      const next = this.#answers.sort((left, right) => left.position - right.position).shift()
      if (next !== undefined) next.give()
      else if (this.#isBlocked || !(await this.#rest())) break
    }
    const [missing, added] = [[...this.#missing], this.#added]
    return this.#hasReachedLast
      ? { skipped: missing, unseen: [], added }
      : { skipped: [], unseen: missing, added, hasReturned: this.#hasReturned }
  }

  readonly #end = (): void => {
    this.#isOver = true
    this.#wake()
  }

  #rest(): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, longestSilenceMs, false)
      this.#wake = () => {
        clearTimeout(timer)
        resolve(true)
      }
    })
  }

  #createContext(context: TaskContext): DurableContext {
    const halt = (): Promise<never> => new Promise(this.#end)
    return {
      ...context,
      logger: silentLogger(),
      updateState: async () => {},
      apply: halt,
      addToChord: halt,
      step: (name: string) => this.#ask(name, 'step'),
      sleep: (name) => this.#ask(name, 'sleep'),
      waitFor: (name, options) =>
        this.#ask(name, 'waitFor', (outcome) => decodeEvent(name, outcome, options?.schema)),
      call: (name: string) => this.#ask(name, 'call'),
    }
  }

  #ask(
    given: string,
    kind: StepKind,
    decode: (outcome: StepOutcome) => unknown = decodeValue,
  ): Promise<never> {
    if (this.#isOver) return new Promise(() => {})
    const { name, record } = this.#order.find(given)
    const { outcome, position = Number.MAX_SAFE_INTEGER } = record ?? {}
    const isWork = kind === 'step' || kind === 'call'
    if (record === undefined && isWork) this.#added.push(name)
    this.#missing.delete(name)
    this.#hasReachedLast ||= name === this.#order.last
    this.#wake()
    if (name === this.#order.last || (outcome === undefined && !isWork)) {
      this.#isBlocked = true
      return new Promise(() => {})
    }
    const answer = new Promise<void>((give) => this.#answers.push({ position, give })).then(() => {
      if (outcome?.failure !== undefined) throw rebuildError(outcome.failure, outcome.fields)
      return (outcome === undefined ? this.#createPlaceholder() : decode(outcome)) as never
    })
    answer.catch(() => undefined)
    return answer
  }

  /** The handler can take it apart and pass it on, but it never turns into data that could be written somewhere. */
  #createPlaceholder(): object {
    const refuse = (): never => {
      this.#end()
      throw new TypeError('the step has not run yet')
    }
    const placeholder: object = new Proxy(() => {}, {
      get: (_, key) => {
        if (key === 'then') return undefined
        this.#hasReadPlaceholder = true
        return typeof key === 'symbol' ? refuse() : placeholder
      },
      has: refuse,
      ownKeys: refuse,
      apply: refuse,
    })
    return placeholder
  }
}
