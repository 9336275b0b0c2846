/** A stored failure holds the history's record of the call, which is masked already. */
import type { HistoryRecord } from '@celeriac/contracts/messages'
import type { FailureBounds, JsonObject, StoredFailure } from '@celeriac/core'
import { hash } from 'node:crypto'
import type { AppJournal } from '../journal/app-journal.ts'

export const failureBounds: FailureBounds = { max: 10_000, keepMs: 14 * 86_400_000 }

/** The results of failed chords are stored under this task, so that the bounds of the list cover them too. */
export const chordResultsTask = 'celeriac.chord_results'

export const toKey = (...parts: readonly unknown[]): string =>
  hash('sha256', JSON.stringify(parts), 'base64url').slice(0, 22)

/** A redelivery gives the same key, so a call is listed once. */
export const toStoredFailure = (record: FailureRecord, callKey: string): StoredFailure => ({
  key: toKey(record.id, callKey),
  callId: record.id,
  task: record.name,
  at: Math.floor(record.at),
  value: JSON.stringify({ ...record, token: callKey }),
})

/** `token` is the call's key, and `kept` some of its headers. A retry needs them also if the message was withheld. */
export type FailureRecord = HistoryRecord & {
  readonly token?: string
  readonly kept?: JsonObject
  /** The arguments as masked JSON text. */
  readonly input?: string | undefined
}

export const readRecord = ({ value }: StoredFailure): FailureRecord => JSON.parse(value) as FailureRecord

export const toRetryPrefix = (callId: string): string => `retry:${toKey(callId)}:`

/** Names the journal of a failure's one retry. The time tells apart equal calls from Python, which share a key. */
export const toRetryKey = ({ callId, at, key }: StoredFailure): string =>
  `${toRetryPrefix(callId)}${at}:${key}`

/** Resolves with false if the journal has an entry of this name already. */
export async function putEntry(journal: AppJournal, key: string, name: string, value = ''): Promise<boolean> {
  const { keepMs } = failureBounds
  return (await journal.write({ key, action: 'put', entries: [{ name, value }], keepMs })).added > 0
}

export async function markRetried(
  journal: AppJournal,
  failure: StoredFailure,
  retryId: string,
): Promise<void> {
  await putEntry(journal, toRetryKey(failure), 'sent', retryId)
  await (await journal.open()).removeFailure(failure.key)
}
