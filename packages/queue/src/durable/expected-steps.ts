/**
 * Finds out whether a handler fits its journal. The same code asks for the same steps again, so a recorded step that it
 * does not ask for shows that the code has changed. There are two exceptions. A retry may take another branch, which is
 * called a fork here. A handler that awaits I/O outside steps is called loose, and may ask for its steps in any order.
 */
import type { RunNotes, RunStart } from './step-protocol.ts'

export class ExpectedSteps {
  /** The handler has just started or got an outcome, so what it does now follows from the journal alone. */
  isAnswering = true
  /** The positions of the expected steps that the handler has not asked for, lowest first. */
  readonly #missing = new Map<string, number>()
  /** The steps that other code has recorded, and that a retry may skip. */
  readonly #optional = new Set<string>()
  /** The step that was recorded last, until the handler gets its outcome. */
  last: string | undefined
  readonly #asked: string[] = []
  /** The number of steps that had been asked for when each failure reached the handler. */
  readonly #failedAt = new Map<string, number>()
  #forkedAt = Infinity
  #furthest = -1
  #looseness: 'none' | 'new' | 'noted' = 'none'
  #hasOneVersion = false
  #isHandover = false
  #isChanged = false
  #isChecked = false
  #hasEndedInAnswer = false

  /** `isFormer` names the steps that the code declares as renamed or removed. */
  begin(start: RunStart, isFormer: (name: string) => boolean): void {
    const { isLoose, hasOneVersion, isHandover } = start
    const expected = start.expected.filter((name) => !isFormer(name))
    for (const [position, name] of expected.entries()) this.#missing.set(name, position)
    for (const name of start.optional) if (!isFormer(name)) this.#optional.add(name)
    this.last = expected.at(-1)
    this.#isChanged = start.isChanged
    this.#looseness = isLoose ? 'noted' : 'none'
    this.#hasOneVersion = hasOneVersion
    this.#isHandover = isHandover
  }

  /** Other arguments may lead to other steps. Those that other code has recorded must still exist. */
  makeOptional(): void {
    if (this.#isChanged) for (const name of this.#missing.keys()) this.#optional.add(name)
    this.#missing.clear()
  }

  get missing(): readonly string[] {
    return [...this.#missing.keys()]
  }

  /** Tells whether a step without a record could be a recorded one under a new name. */
  get isInDoubt(): boolean {
    if (this.#isChecked) return false
    return (
      this.#optional.size > 0 || (this.#missing.size > 0 && (this.#isChanged || this.#looseness === 'none'))
    )
  }

  /** Ends the doubt, and gives the optional steps that the handler has not asked for. */
  noteChecked(): readonly string[] {
    this.#isChecked = true
    return [...this.#optional]
  }

  /** The call goes on without these steps. */
  dismiss(names: readonly string[]): void {
    for (const name of names) this.#missing.delete(name)
  }

  noteAsked(name: string): void {
    if (!this.isAnswering) this.noteFork()
    if (!this.isAnswering && this.#looseness === 'none') this.#looseness = 'new'
    this.#asked.push(name)
    this.#furthest = Math.max(this.#furthest, this.#missing.get(name) ?? -1)
    this.#missing.delete(name)
    this.#optional.delete(name)
  }

  noteFailed(name: string): void {
    this.#failedAt.set(name, this.#asked.length)
  }

  /** The next attempt may take another branch from here. */
  noteFork(): void {
    this.#forkedAt = Math.min(this.#forkedAt, this.#asked.length)
  }

  noteEnded(): void {
    this.#hasEndedInAnswer = this.isAnswering
  }

  /** Tells whether the order of steps can show a skipped one. It cannot once two versions have both added steps. */
  get mayBeSkipped(): boolean {
    return this.#missing.size > 0 && (this.#hasOneVersion || this.#isHandover) && this.#looseness === 'none'
  }

  /** Call it only when the handler has got every outcome that it has asked for. */
  isMissingAt(moment: 'step' | 'wait' | 'error' | 'success'): boolean {
    const [first] = this.#missing.values()
    if (first === undefined) return false
    // A handler that reads something outside its steps, such as a deleted record, may return early.
    const mayEndEarly = this.#looseness !== 'none' && !this.#hasEndedInAnswer && !this.#isHandover
    if (moment === 'success') return !mayEndEarly || first < this.#furthest
    if (moment === 'wait' && this.#hasOneVersion && this.mayBeSkipped) return true
    // An error after I/O outside steps can come at any point of a replay.
    if (moment === 'error' && this.#hasEndedInAnswer && this.#looseness === 'none') return true
    return this.mayBeSkipped && first < this.#furthest
  }

  /** Lists the steps that a retry may not ask for, if it runs the `failed` ones again. */
  listOptional(failed: readonly string[]): readonly string[] {
    return this.#asked.slice(
      Math.min(this.#forkedAt, ...failed.map((name) => this.#failedAt.get(name) ?? Infinity)),
    )
  }

  /** Gives undefined if there is nothing to record. */
  takeNotes({ running = [], optional = [] }: RunNotes = {}): RunNotes | undefined {
    const isLoose = this.#looseness === 'new'
    if (isLoose) this.#looseness = 'noted'
    return isLoose || running.length + optional.length > 0 ? { running, optional, isLoose } : undefined
  }
}
