/** The format of a durable call's journal. Waiting calls outlive releases, so records may only gain optional fields. */
import { hash } from 'node:crypto'
import { callKeyOf, decodeJson, encodeJson, type TaskCall } from '@celeriac/celery'
import { retryOfHeader } from '@celeriac/contracts/task-messages'
import type { JournalEntry } from '@celeriac/core'
import type { KeptInput, RunNotes, StepKind, StepOutcome } from './step-protocol.ts'

/** The message of a call that has waited names its journal here. */
export const waitedHeader = 'celeriac_waited'

/** Tells whether the call may have a journal already. */
export const hasRunBefore = ({ headers, retries }: TaskCall, isRedelivered: boolean): boolean =>
  isRedelivered || retries > 0 || waitedHeader in headers || retryOfHeader in headers

export const dayMs = 86_400_000
/** The due time of a wait without a timeout. */
export const never = Date.UTC(9999, 0)

/** A journal in which no call waits is kept this long. A purge at the broker leaves an open one behind. */
export const keptMs = {
  open: 30 * dayMs,
  failed: 14 * dayMs,
  stopped: 400 * dayMs,
  succeeded: dayMs,
  event: 7 * dayMs,
}

export interface Children {
  /** The task whose result each member of the group has, or the only task. */
  readonly results: readonly string[]
  /** The other tasks of chains and chords. */
  readonly others: readonly string[]
  readonly isGroup: boolean
  /** Each member has the same key in all attempts of the step. */
  readonly keys?: readonly string[]
  /** The journals in which the tasks of chains and chords report their own results. */
  readonly parts?: readonly string[]
}

export interface StepState {
  readonly name: string
  /** The name, masked for display. */
  readonly label: string
  readonly kind: StepKind
  /** Grows when a retry runs a failed step again. */
  readonly attempt: number
  /** The failed tries of this attempt, for a step with its own retries. */
  readonly tries?: number
  readonly dueAt?: number
  readonly children?: Children
  readonly isSent?: boolean
  readonly outcome?: StepOutcome
  /** The outcome, masked for display. */
  readonly shown?: string
  /** The call had this many retries when the step's failure ended the handler. */
  readonly failedRetries?: number
}

export type CallEnd = 'succeeded' | 'failed' | 'revoked' | 'replaced'

export interface JournalNotes extends RunNotes {
  /** The version of the code that runs the call from here on. Any version may follow 0. */
  readonly version?: number
  /** The fingerprints of that code. Releases up to 0.6.0 write no `source`. */
  readonly code?: string
  readonly source?: string
  /** The call has gone on without these steps, so no later run looks for them. */
  readonly passed?: readonly string[]
  /** Only 0.6.0 writes this: no step up to here is expected any more. */
  readonly isOverruled?: boolean
}

/** The records of one step add up to its state. */
export type JournalRecord =
  /** The ids of children and the keys of steps are derived from the journal's id, which is stored as `seed`. */
  | ({ readonly type: 'call'; readonly task: string; readonly seed: string } & JournalNotes)
  | ({ readonly type: 'began' | 'sent' | 'ended' | 'blamed' } & StepState)
  | { readonly type: 'end'; readonly state: CallEnd }
  /** Release 0.5.0 takes any new type for a step, but ignores an end without a state. */
  | ({ readonly type: 'end'; readonly state: null; readonly note: string } & JournalNotes)

export const digest = (...parts: readonly (string | number)[]): string =>
  hash('sha256', JSON.stringify(parts), 'base64url').slice(0, 22)

/** The journals of all calls with this id begin with this. */
export const journalPrefixOf = (callId: string): string => `call:${digest(callId)}`

/** A duplicate that has failed with another call lists that call's id here. */
export const mergedKeyOf = (callId: string): string => `merged:${digest(callId)}`

/** A call and its replacements share this. */
export const callPrefixOf = (callId: string, callKey: string, task: string): string =>
  journalPrefixOf(callId) + digest(callKey, task)

export const journalKeyOf = (call: TaskCall): string =>
  callPrefixOf(call.id, callKeyOf(call), call.task) + String(call.replacedTaskNesting).padStart(9, '0')

function nameRecord(record: JournalRecord): string {
  if ('note' in record) return `${record.input === undefined ? 'note' : 'input'}:${record.note}`
  if (!('name' in record)) return record.type
  return `${record.type}:${digest(record.name, record.attempt)}${record.tries ?? ''}`
}

export const encodeRecord = (record: JournalRecord): Omit<JournalEntry, 'at'> => ({
  name: nameRecord(record),
  value: encodeJson(record, { nonFinite: 'write' }),
})

export const decodeRecord = ({ value }: Pick<JournalEntry, 'value'>): JournalRecord =>
  decodeJson(value) as unknown as JournalRecord

/** The sum of a journal's records. */
export class JournalState {
  task = ''
  /** A retry from the failure list keeps it, so that its steps keep their keys. */
  journalId = ''
  /** When the call was made, or else when it first ran. A retry from the failure list keeps it. */
  startedAt = Infinity
  end: CallEnd | null = null
  input: KeptInput | undefined
  /** It is null while only workers of 0.5.0 have run the call. */
  version: number | null = null
  code: string | undefined
  source: string | undefined
  hasOneVersion = true
  isLoose = false
  /** The steps that the same code is sure to ask for again, in the order of their latest records. */
  readonly expected = new Set<string>()
  /** The code that has recorded each step. */
  readonly recordedBy = new Map<
    string,
    { readonly version: number | null; readonly source: string | undefined }
  >()
  readonly renamed: (readonly [string, string])[] = []
  /** The latest attempt of each step. Those with an outcome are in the order of their outcomes. */
  readonly steps = new Map<string, StepState & { readonly at: number }>()
  /** The id under which each member was last sent, by its key. */
  readonly memberIds = new Map<string | undefined, string>()
  /** The results that the members of failed groups have delivered, by their keys. */
  readonly memberResults = new Map<string | undefined, StepOutcome>()

  constructor(entries: readonly JournalEntry[] = []) {
    for (const entry of entries) this.add(decodeRecord(entry), entry.at)
  }

  add(record: JournalRecord, at: number): void {
    this.startedAt = Math.min(this.startedAt, at)
    if (record.type === 'call') [this.task, this.journalId] = [record.task, record.seed]
    else if (record.type === 'end') this.end ??= record.state
    if (record.type === 'call' || 'note' in record) this.#addNotes(record)
    else if (record.type !== 'end') {
      const { keys = [], results = [] } = (record.type === 'sent' && record.children) || {}
      for (const [index, key] of keys.entries()) this.memberIds.set(key, results[index] ?? '')
      for (const [key, result] of Object.entries(record.outcome?.members ?? {}))
        this.memberResults.set(key, result)
      const known = this.steps.get(record.name)
      if (record.type === 'ended') this.steps.delete(record.name)
      // The time and the error of a step's last backoff do not describe its outcome.
      const adds = known?.attempt === record.attempt && (known.tries === undefined || record.type !== 'ended')
      this.steps.set(record.name, { ...(adds && known), ...record, at })
      if (record.type === 'ended') this.expected.delete(record.name)
      if (record.type !== 'blamed' && this.version !== null) this.expected.add(record.name)
      this.#noteAuthor(record.name)
    }
  }

  #noteAuthor(name: string): void {
    this.recordedBy.set(name, { version: this.version, source: this.source })
  }

  #addNotes(notes: JournalNotes): void {
    const { input, version, code, isOverruled, isLoose, running = [], optional = [], renamed = [] } = notes
    const hasNewArguments = input !== undefined && input.digest !== (this.input ?? input).digest
    if (isOverruled === true || hasNewArguments) this.expected.clear()
    if (isOverruled === true) this.recordedBy.clear()
    if (version !== undefined && version !== this.version && this.steps.size > 0) this.hasOneVersion = false
    if (version !== undefined) [this.version, this.code, this.source] = [version, code, notes.source]
    this.input = input ?? this.input
    this.isLoose ||= isLoose === true
    this.renamed.push(...renamed)
    for (const name of running) {
      this.expected.add(name)
      this.#noteAuthor(name)
    }
    for (const name of optional) this.expected.delete(name)
    for (const name of notes.passed ?? []) this.recordedBy.delete(name)
  }
}
