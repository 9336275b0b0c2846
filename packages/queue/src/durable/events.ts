/** An event's journal holds its value. A refusal may follow, then a corrected value, and so on. */
import { decodeJson, encodeJson } from '@celeriac/celery'
import { AppError, isAppError, type JournalContents, type JournalEntry } from '@celeriac/core'
import type { Sendable } from '../app/sendable.ts'
import type { AppJournal } from '../journal/app-journal.ts'
import { archiveEvent, refuseArchived } from './event-archive.ts'
import { digest, keptMs } from './journal-records.ts'
import { journalLimits } from './step-protocol.ts'

const mostBytes = 1_048_576

/** The name is hashed, because it may hold a secret. */
export const eventKeyOf = (name: string): string => `event:${digest(name)}`

const isRefusal = ({ name }: JournalEntry): boolean => name.startsWith('refused:')

/** A call can only watch for a journal to appear, so the value that follows a refusal is announced in one. */
const correctionKeyOf = (name: string, refusal: JournalEntry): string =>
  `event:${digest(name, refusal.name, refusal.at)}`

interface StoredEvent {
  readonly text: string
  readonly at: number
  /** The value was refused. This tells how to wait for the next one, until the event expires. */
  readonly correction?: { readonly watches: readonly string[]; readonly reviewAt: number }
}

/** Gives the latest value of an event. @internal */
export function readEvent(name: string, { entries }: JournalContents): StoredEvent | null {
  const [entry, last] = [entries.findLast((each) => !isRefusal(each)), entries.at(-1)]
  if (entry === undefined || last === undefined) return null
  const event = { ...(decodeJson(entry.value) as { text: string }), at: entry.at }
  if (last === entry) return event
  return {
    ...event,
    correction: { watches: [correctionKeyOf(name, last)], reviewAt: last.at + keptMs.event },
  }
}

/** Lets the next `emit` replace this value. @internal */
export async function refuseEvent(journal: AppJournal, name: string, text: string): Promise<void> {
  await refuseArchived(journal, name, text)
  const key = eventKeyOf(name)
  const contents = await journal.read(key)
  const event = readEvent(name, contents)
  if (event?.text !== text || event.correction !== undefined) return
  // The entries are written again in case the event has just expired.
  const entries = [...contents.entries, { name: `refused:${contents.entries.length}`, value: '' }]
  await journal.write({ key, action: 'put', entries, keepMs: keptMs.event })
}

function encodeValue(name: string, value: Sendable): string {
  try {
    return encodeJson(value, { nonFinite: 'write' })
  } catch (cause) {
    if (!isAppError(cause)) throw cause
    const { reason } = cause.details
    const message = `the value of the event ${JSON.stringify(name)} cannot be stored: ${typeof reason === 'string' ? reason : cause.message}`
    throw new AppError(cause.code, message, { details: cause.details, cause })
  }
}

/**
 * Stores an event and wakes the calls that wait for it. Resolves with false if it has a value that no call has refused.
 * @throws AppError CONFIG_INVALID, BROKER_MESSAGE_UNENCODABLE, STORE_UNAVAILABLE
 * @internal
 */
export async function emitEvent(journal: AppJournal, name: string, value: Sendable = true): Promise<boolean> {
  if (typeof name !== 'string' || name === '' || name.length > journalLimits.nameLength)
    throw new AppError(
      'CONFIG_INVALID',
      `an event needs a name of 1 to ${journalLimits.nameLength} characters`,
    )
  const text = encodeValue(name, value)
  if (text === 'null')
    throw new AppError(
      'CONFIG_INVALID',
      "an event's value cannot be null, which means a timeout; leave it out",
    )
  if (Buffer.byteLength(text) > mostBytes)
    throw new AppError(
      'CONFIG_INVALID',
      "an event's value is larger than 1 MiB; store it and pass a reference",
    )
  const [key, stored] = [eventKeyOf(name), encodeJson({ text })]
  const at = await put(journal, key, 'outcome', stored)
  if (at !== null) return archiveEvent(journal, name, { text, at }).then(() => true)
  const refusal = (await journal.read(key)).entries.findLast(isRefusal)
  const isNew = refusal !== undefined && (await put(journal, key, `after:${refusal.name}`, stored)) !== null
  // A repeat archives and announces the value too, in case the first caller died here.
  const event = readEvent(name, await journal.read(key))
  if (event !== null) await archiveEvent(journal, name, event)
  if (refusal !== undefined) await put(journal, correctionKeyOf(name, refusal), 'corrected', '')
  return isNew
}

/** Resolves with the time of the entry, or with null if it was there already. */
async function put(journal: AppJournal, key: string, name: string, value: string): Promise<number | null> {
  const entries = [{ name, value }]
  const answer = await journal.write({ key, action: 'put', entries, keepMs: keptMs.event, needsRoom: true })
  if (!answer.isAccepted)
    throw new AppError(
      'STORE_UNAVAILABLE',
      'the event was not stored, because Redis is full; raise maxmemory',
    )
  return answer.added > 0 ? answer.now : null
}
