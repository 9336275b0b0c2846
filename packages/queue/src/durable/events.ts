import { encodeJson } from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import type { Sendable } from '../app/sendable.ts'
import type { AppJournal } from '../journal/app-journal.ts'
import { digest, keptMs } from './journal-records.ts'
import { journalLimits } from './step-protocol.ts'

const mostBytes = 1_048_576

/** The name is hashed, because it may hold a secret. */
export const eventKeyOf = (name: string): string => `event:${digest(name)}`

/**
 * Stores an event and wakes the calls that wait for it. Resolves with false if it was emitted before.
 * @throws AppError CONFIG_INVALID, BROKER_MESSAGE_UNENCODABLE, STORE_UNAVAILABLE
 * @internal
 */
export async function emitEvent(journal: AppJournal, name: string, value: Sendable = true): Promise<boolean> {
  if (typeof name !== 'string' || name === '' || name.length > journalLimits.nameLength)
    throw new AppError(
      'CONFIG_INVALID',
      `an event needs a name of 1 to ${journalLimits.nameLength} characters`,
    )
  const text = encodeJson(value, { nonFinite: 'write' })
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
  const entries = [{ name: 'outcome', value: encodeJson({ text }) }]
  const key = eventKeyOf(name)
  const answer = await journal.write({ key, action: 'put', entries, keepMs: keptMs.event, needsRoom: true })
  if (!answer.isAccepted)
    throw new AppError(
      'STORE_UNAVAILABLE',
      'the event was not stored, because Redis is full; raise maxmemory',
    )
  return answer.added > 0
}
