import { decodeExact } from '@celeriac/core'
import type { Problem } from '@celeriac/dag'
import { applyChanges, changesBetween } from './changes.ts'
import {
  type DagDocument,
  emptyDocument,
  emptyDocumentWith,
  type Manifests,
  readDocument,
} from './document.ts'
import { type Draft, restoreHistory, saveHistory } from './draft.ts'
import { emptyHistory, type History, record, redo, type Step, undo, withEdits } from './history.ts'
import { applyEdits, editBetween, joinEdits, movedBy, reverseEdits, type TextEdit } from './text-edits.ts'
import type { TextCalls } from './text-service.ts'

/** An open document as a page shows it. Immutable: a new one for each change. */
export interface SessionState {
  readonly document: DagDocument
  readonly text: string
  /** The text does not say yet what the document shows, or the other way round. */
  readonly isBehind: boolean
  /** Why the text is no YAML. Until that is put right, `document` is the last good one and takes no changes. */
  readonly fault: Problem | null
  /** The last step could not be written in place: the text was written anew, without its comments. */
  readonly isRewritten: boolean
  readonly history: History
  /** The worker broke down: nothing more can be changed until the draft is opened again. */
  readonly failure: string | null
}

/** What a session has still to do with the text, in order. */
type Job =
  | {
      readonly kind: 'write'
      readonly step: number
      readonly before: DagDocument
      readonly after: DagDocument
    }
  | { readonly kind: 'move'; readonly step: number; readonly isUndo: boolean }
  | { readonly kind: 'typed'; readonly edits: readonly TextEdit[] }

/**
 * Keeps canvas and text of one document together. A command changes the document at once; its text follows as soon as the
 * worker has written it. What is typed into the text shows at once there, and in the document when the worker has read it.
 * One history serves both, and an undo brings back the very bytes.
 */
export class DocumentSession {
  readonly #calls: TextCalls
  readonly #now: () => number
  readonly #listeners = new Set<() => void>()
  #state: SessionState = {
    document: emptyDocument,
    text: '',
    isBehind: false,
    fault: null,
    isRewritten: false,
    history: emptyHistory,
    failure: null,
  }
  #empty = emptyDocument
  #jobs: Job[] = []
  #isWorking = false
  /** What steps did to the text: also of steps that are out of the history while a job still needs them. */
  readonly #edits = new Map<number, readonly TextEdit[]>()
  /** Typed since the text was YAML for the last time. */
  #unread: readonly TextEdit[] = []
  /** Typed while the canvas' changes were being written: in the text as it is now. */
  #typed: readonly TextEdit[] = []
  /** What waits for the text to be read. */
  #later: (() => void)[] = []
  #idle: (() => void)[] = []
  #endedBursts = 0

  constructor(calls: TextCalls, now: () => number = Date.now) {
    this.#calls = calls
    this.#now = now
  }

  readonly getState = (): SessionState => this.#state

  /** For `useSyncExternalStore`. */
  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Tells the session the algorithms of the installation, before a text is opened. */
  learn(manifests: Manifests): Promise<void> {
    this.#empty = emptyDocumentWith(manifests)
    return this.#calls.learn([...manifests.values()])
  }

  /** Begins with a text. One that is no YAML opens with its fault. */
  open(text: string): Promise<void> {
    return this.#open(text, () => emptyHistory)
  }

  /** Goes on where a draft was left: with its history, and with what was typed and was no YAML yet. */
  async restore({ text, typed, history }: Draft): Promise<void> {
    await this.#open(text, (document) => restoreHistory(document, history))
    if (typed.length > 0) this.type(applyEdits(text, typed))
  }

  /** What to keep, so that nothing is lost with the page. */
  async draft(): Promise<Draft> {
    const { text, history } = await this.settled()
    const typed = this.#unread
    return { text: applyEdits(text, reverseEdits(typed)), typed, history: saveHistory(history) }
  }

  async #open(text: string, historyOf: (document: DagDocument) => History): Promise<void> {
    const opened = await this.#calls.open(text)
    const document = opened.ok ? readDocument(decodeExact(opened.data), this.#empty) : this.#empty
    const history = historyOf(document)
    this.#edits.clear()
    this.#unread = []
    for (const step of [...history.done, ...history.undone]) this.#edits.set(step.id, step.edits)
    const fault = opened.ok ? null : opened.fault
    this.#set({ document, text, history, fault, isBehind: false, isRewritten: false, failure: null })
  }

  /**
   * Does a command. `label` names it in the history; steps of one `burst` are one. False while the text is no YAML: then
   * nothing is done.
   */
  run(label: string, command: (document: DagDocument) => DagDocument, burst: string | null = null): boolean {
    if (this.#state.failure !== null) return false
    if (this.#isReading()) {
      this.#later.push(() => this.run(label, command, burst))
      return true
    }
    if (this.#state.fault !== null) return false
    const { document: before, history } = this.#state
    const after = command(before)
    if (after === before) return true
    const next = record(history, {
      label,
      burst: burst && `${burst} ${this.#endedBursts}`,
      at: this.#now(),
      before,
      after,
    })
    const step = next.done.at(-1)?.id ?? 0
    this.#set({ document: after, history: next, isRewritten: false })
    this.#add({ kind: 'write', step, before, after })
    return true
  }

  /** Makes the next command a step of its own. Forms call this when the focus moves, so each cell of a row is undone alone. */
  endBurst(): void {
    this.#endedBursts += 1
  }

  /**
   * Takes over what somebody made of the text that is shown. What the canvas changed meanwhile is written first, and stays.
   * False when nothing can be changed any more.
   */
  type(text: string): boolean {
    if (this.#state.failure !== null) return false
    const edits = editBetween(this.#state.text, text)
    if (this.#jobs.some(({ kind }) => kind !== 'typed')) {
      this.#typed = edits
      return true
    }
    if (edits.length === 0) return true
    this.#set({ text })
    this.#add({ kind: 'typed', edits })
    return true
  }

  undo(): void {
    if (this.#isReading()) this.#later.push(() => this.undo())
    else if (this.#unread.length > 0) this.#forgetUnread()
    else this.#move(undo(this.#state.history), true)
  }

  redo(): void {
    if (this.#isReading()) this.#later.push(() => this.redo())
    else if (this.#state.fault === null) this.#move(redo(this.#state.history), false)
  }

  /** The text once it says all that the document shows: for saving, and for the draft. */
  async settled(): Promise<SessionState> {
    if (this.#isWorking) await new Promise<void>((resolve) => this.#idle.push(resolve))
    return this.#state
  }

  #isReading(): boolean {
    return this.#typed.length > 0 || this.#jobs.some(({ kind }) => kind === 'typed')
  }

  #move(moved: ReturnType<typeof undo>, isUndo: boolean): void {
    if (moved === null) return
    const { history, step } = moved
    this.#set({ history, document: isUndo ? step.before : step.after, isRewritten: false })
    this.#add({ kind: 'move', step: step.id, isUndo })
  }

  /** Back to the last text that was YAML. */
  #forgetUnread(): void {
    const edits = reverseEdits(this.#unread)
    this.#set({ text: applyEdits(this.#state.text, edits) })
    this.#add({ kind: 'typed', edits })
  }

  #add(job: Job): void {
    const last = this.#jobs.at(-1)
    const isWaiting = this.#jobs.length > 1 || !this.#isWorking
    // What waits grows: a burst of changes is written once.
    if (isWaiting && job.kind === 'write' && last?.kind === 'write' && last.step === job.step)
      this.#jobs[this.#jobs.length - 1] = { ...last, after: job.after }
    else if (isWaiting && job.kind === 'typed' && last?.kind === 'typed')
      this.#jobs[this.#jobs.length - 1] = { kind: 'typed', edits: joinEdits(last.edits, job.edits) }
    else this.#jobs.push(job)
    if (!this.#isWorking) void this.#work()
  }

  async #work(): Promise<void> {
    this.#isWorking = true
    this.#set({ isBehind: true })
    try {
      for (let job = this.#jobs[0]; job !== undefined; job = this.#jobs[0]) {
        await this.#do(job)
        this.#jobs.shift()
        if (this.#jobs.length === 0) this.#takeTyped()
        if (!this.#isReading()) for (const action of this.#later.splice(0)) action()
      }
      this.#set({ isBehind: false })
    } catch (error) {
      this.#jobs = []
      this.#later = []
      this.#typed = []
      this.#set({ failure: error instanceof Error ? error.message : String(error) })
    }
    this.#isWorking = false
    this.#forgetOldEdits()
    for (const resolve of this.#idle.splice(0)) resolve()
  }

  #do(job: Job): Promise<void> {
    if (job.kind === 'write') return this.#write(job)
    return job.kind === 'move' ? this.#moveText(job) : this.#read(job.edits)
  }

  #takeTyped(): void {
    const edits = this.#typed
    this.#typed = []
    if (edits.length === 0) return
    this.#set({ text: applyEdits(this.#state.text, edits) })
    this.#jobs.push({ kind: 'typed', edits })
  }

  #forgetOldEdits(): void {
    const { done, undone } = this.#state.history
    const ids = new Set([...done, ...undone].map(({ id }) => id))
    for (const id of this.#edits.keys()) if (!ids.has(id)) this.#edits.delete(id)
  }

  async #write({ step, before, after }: Job & { readonly kind: 'write' }): Promise<void> {
    const { edits, isRewritten } = await this.#calls.write(changesBetween(before.data, after.data))
    this.#edits.set(step, joinEdits(this.#edits.get(step) ?? [], edits))
    this.#typed = movedBy(this.#typed, edits)
    this.#set({
      text: applyEdits(this.#state.text, edits),
      history: withEdits(this.#state.history, step, edits),
      isRewritten: this.#state.isRewritten || isRewritten,
    })
  }

  async #moveText({ step, isUndo }: Job & { readonly kind: 'move' }): Promise<void> {
    const edits = this.#edits.get(step) ?? []
    const moved = isUndo ? reverseEdits(edits) : edits
    this.#typed = movedBy(this.#typed, moved)
    this.#set({ text: applyEdits(this.#state.text, moved) })
    await this.#calls.retype(moved)
  }

  async #read(edits: readonly TextEdit[]): Promise<void> {
    const answer = await this.#calls.retype(edits)
    this.#unread = joinEdits(this.#unread, edits)
    if (!answer.ok) {
      this.#set({ fault: answer.fault })
      return
    }
    const { document: before, history } = this.#state
    const data = applyChanges(before.data, answer.changes)
    const after = data === before.data ? before : readDocument(data, before)
    const step = { label: 'type', burst: 'text', at: this.#now(), before, after, edits: this.#unread }
    const next = record(history, step)
    const recorded: Step | undefined = next === history ? undefined : next.done.at(-1)
    if (recorded !== undefined) this.#edits.set(recorded.id, recorded.edits)
    this.#unread = []
    this.#set({ document: after, history: next, fault: null })
  }

  #set(change: Partial<SessionState>): void {
    this.#state = { ...this.#state, ...change }
    for (const listener of this.#listeners) listener()
  }
}
