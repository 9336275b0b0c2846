import { randomUUID } from 'node:crypto'
import { decodeJson, readIdentity, type TaskFailure } from '@celeriac/celery'
import { retryOfHeader } from '@celeriac/contracts/task-messages'
import {
  AppError,
  maskedValue,
  type JournalAnswer,
  type JournalContents,
  type JournalEntry,
  type JournalWrite,
} from '@celeriac/core'
import { resumesHeader } from '../failures/failure-headers.ts'
import { CallDisplay } from '../history/call-display.ts'
import { isMaskedKey } from '../history/find-secrets.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { CodeVersion } from './code-versions.ts'
import type { DurableDeps } from './durable-deps.ts'
import {
  callPrefixOf,
  JournalState,
  decodeRecord,
  digest,
  encodeRecord,
  journalKeyOf,
  journalPrefixOf,
  keptMs,
  mergedKeyOf,
} from './journal-records.ts'
import type { JournalNotes, JournalRecord, StepState } from './journal-records.ts'
import { readLatestJournal } from './latest-journal.ts'
import { hasWaited } from './left-calls.ts'
import { journalFull, journalLimits, StepError } from './step-protocol.ts'
import type { KeptInput, StepKind, StepOutcome } from './step-protocol.ts'

/** Another run has opened the journal. */
export class TakenOver extends Error {}

/** The kept input does not count towards the journal's limit, so large arguments leave the steps their room. */
const sizeOf = ({ name, value }: Omit<JournalEntry, 'at'>): number =>
  name === 'call' || name.startsWith('input:') ? 0 : Buffer.byteLength(value)

/** One run's hold on the journal of its call. The run that has opened it last is the only one that can write. */
export class CallJournal {
  readonly key: string
  readonly run = randomUUID()
  state = new JournalState()
  /** The version of this worker's code, once the journal is open. */
  own: CodeVersion | undefined
  readonly #task: PlainTask
  readonly #deps: DurableDeps
  readonly #display: CallDisplay
  #bytes = 0
  #notes = 0

  /** Make it before the handler runs, which may change the arguments. */
  constructor(task: PlainTask, deps: DurableDeps) {
    this.key = journalKeyOf(task.call)
    this.#task = task
    this.#deps = deps
    this.#display = new CallDisplay(task.call, deps.history.policies)
  }

  get isSensitive(): boolean {
    return this.#display.secrets.hidesAll || this.#task.hasPrivateOutcome
  }

  /** Takes the journal as it is, and gives its entries. @throws what the store throws */
  async take(first: readonly JournalRecord[] = []): Promise<readonly JournalEntry[]> {
    const { key, run } = this
    const write = { key, run, entries: first.map(encodeRecord), keepMs: keptMs.open, needsRoom: true }
    const { isAccepted, entries } = await this.#deps.journal.write({ ...write, action: 'open' })
    if (!isAccepted) throw new AppError('STORE_UNAVAILABLE', 'Redis is full; raise maxmemory')
    this.state = new JournalState(entries)
    this.#bytes = entries.reduce((sum, entry) => sum + sizeOf(entry), 0)
    this.#deps.history.noteSteps(this.#task, this.state)
    return entries
  }

  /** Takes the journal for a handler. @throws StepError, TakenOver, and what the store throws */
  async open(input?: KeptInput): Promise<void> {
    const { call, returns, task } = this.#task
    // A refused call has only a placeholder task, which has no version.
    if (task.options.durable === true) {
      const { version, code, source } = await this.#deps.versions.find(task)
      this.own = { version, code, source }
    }
    const head: JournalRecord = {
      type: 'call',
      task: call.task,
      seed: this.run,
      ...this.own,
      ...(input && { input }),
    }
    const isWoken = hasWaited(call)
    await this.take(isWoken ? [] : [...(await this.#readResumed()), head])
    if (this.state.journalId === '')
      throw new StepError(
        'the journal of this call is lost; check that the limit store keeps its data, and call the task again',
      )
    // A caller that sends no identity can make the same call again.
    const isNewCall = !isWoken && returns === 0 && call.retries === 0
    if (this.state.end !== null && isNewCall && readIdentity(call).time === null) {
      this.state = new JournalState()
      this.#bytes = 0
      await this.append([head], 'reset')
    }
    this.state.startedAt = Math.min(this.state.startedAt, readIdentity(call).time ?? Infinity)
    for (const {
      name,
      label,
      kind,
      attempt,
      at,
      failedRetries = Infinity,
      outcome,
    } of this.state.steps.values()) {
      this.#notePrivacy(outcome)
      if (failedRetries < call.retries)
        this.state.steps.set(name, { name, label, kind, attempt: attempt + 1, at })
    }
  }

  note(notes: JournalNotes): JournalRecord {
    return { type: 'end', state: null, note: `${this.run}:${this.#notes++}`, ...notes }
  }

  /** The fields that every record of the step has. */
  identify(name: string, kind: StepKind): StepState {
    const { label = this.#maskName(name, kind), attempt = 0 } = this.state.steps.get(name) ?? {}
    return { name, label, kind, attempt }
  }

  /** The worker masks the outcome, because only it knows the task's declaration and its own secrets. */
  recordOutcome(name: string, kind: StepKind, outcome: StepOutcome): JournalRecord {
    this.#notePrivacy(outcome)
    const { label, attempt } = this.identify(name, kind)
    const record = { type: 'ended', name, label, kind, attempt, outcome } as const
    if (outcome.failure !== undefined) return { ...record, shown: this.showFailure(outcome.failure) }
    if (outcome.text === undefined) return record
    const isSecret = isMaskedKey(name, this.#deps.history.policies.of(this.#task.name))
    return { ...record, shown: isSecret ? maskedValue : this.#display.result(decodeJson(outcome.text)) }
  }

  showFailure(failure: TaskFailure): string {
    const shown = this.#display.failure(failure, false)
    return `${shown.exception_type}: ${shown.exception_message}`
  }

  /** Writes the records that fit. @throws TakenOver, Abandoned; StepError if one does not fit */
  async append(records: readonly JournalRecord[], action: 'append' | 'reset' = 'append'): Promise<void> {
    const fitting = new Map<JournalRecord, Omit<JournalEntry, 'at'>>()
    let tooLarge: string | undefined
    for (const record of records) {
      const entry = encodeRecord(record)
      const bytes = this.#bytes + sizeOf(entry)
      if (bytes > journalLimits.bytes && (record.type === 'began' || record.type === 'ended'))
        tooLarge ??= record.label
      else {
        this.#bytes = bytes
        fitting.set(record, entry)
      }
    }
    const { isAccepted, now } = await this.write({ action, entries: [...fitting.values()] })
    if (!isAccepted) throw new TakenOver()
    for (const record of fitting.keys()) this.state.add(record, now)
    this.#deps.history.noteSteps(this.#task, this.state)
    if (tooLarge !== undefined) throw journalFull(tooLarge, '4 MiB')
  }

  /** @throws Abandoned */
  write(given: Pick<JournalWrite, 'action'> & Partial<JournalWrite>): Promise<JournalAnswer> {
    const write = { key: this.key, run: this.run, entries: [], keepMs: keptMs.open, ...given }
    return this.#deps.insist(() => this.#deps.journal.write(write))
  }

  /** The retry of a failed call begins with that call's records. */
  async #readResumed(): Promise<readonly JournalRecord[]> {
    const { journal, logger } = this.#deps
    const { id, task, headers, retries, replacedTaskNesting } = this.#task.call
    const { [resumesHeader]: callKey, [retryOfHeader]: failedId } = headers
    if (typeof failedId !== 'string' || retries > 0 || replacedTaskNesting > 0) return []
    // The scheduler knows no key for a call that was revoked, or whose message was withheld.
    const prefix =
      typeof callKey === 'string' ? callPrefixOf(failedId, callKey, task) : journalPrefixOf(failedId)
    const found = (await readLatestJournal(journal, prefix)) ?? (await this.#readShared(failedId))
    const entries = await this.#followResumed(found?.entries ?? [])
    const before = new JournalState(entries)
    if (before.task !== task) {
      if (this.own !== undefined)
        logger.warn({ task, task_id: id }, 'the retried call has no journal, so it starts at its first step')
      return []
    }
    if (before.end === 'succeeded' || (before.end === 'replaced' && callKey === undefined)) return []
    return entries
      .map(decodeRecord)
      .filter((record) => record.type !== 'end' || record.state === null)
      .map((record) => (record.type === 'blamed' ? { ...record, failedRetries: -1 } : record))
  }

  /** A duplicate has no journal, but names the call whose failure it has shared. */
  async #readShared(failedId: string): Promise<JournalContents | undefined> {
    const { journal } = this.#deps
    const leader = (await journal.read(mergedKeyOf(failedId))).entries.at(-1)
    return leader && readLatestJournal(journal, journalPrefixOf(leader.name))
  }

  /** Merged unique calls are each retried, so every retry must go on from the last one that ran. They never overlap. */
  async #followResumed(entries: readonly JournalEntry[]): Promise<readonly JournalEntry[]> {
    const { journal } = this.#deps
    const { journalId } = new JournalState(entries)
    if (journalId === '' || !this.#task.limited?.group || this.#task.startedAt === null) return entries
    const key = `resumed:${digest(journalId)}`
    await journal.write({ key, action: 'put', entries: [{ name: this.key, value: '' }], keepMs: keptMs.open })
    for (const { name } of (await journal.read(key)).entries.toReversed()) {
      const later = name === this.key ? [] : (await journal.read(name)).entries
      if (later.length > 0) return new JournalState(later).end === 'succeeded' ? entries : later
    }
    return entries
  }

  #notePrivacy(outcome: StepOutcome | undefined): void {
    if (outcome?.isPrivate !== true) return
    this.#task.hasPrivateOutcome = true
    this.#display.hideOutput()
  }

  #maskName(name: string, kind: StepKind): string {
    if (kind === 'waitFor' && this.isSensitive) return maskedValue
    const exception = { exc_type: '', exc_module: null, exc_message: name }
    return this.#display.failure({ exception, traceback: null }, true).exception_message ?? ''
  }
}
