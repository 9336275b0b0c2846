/**
 * An event answers new calls for seven days, and then its name is free again. A call that was open by then may ask for it
 * much later, so each value also has a copy here, until no such call is left.
 */
import { callHeader, decodeJson, encodeJson, parseIdentity } from '@celeriac/celery'
import type { Instant, JournalEntry, LineEntry, TaskJournalStore } from '@celeriac/core'
import type { AppJournal } from '../journal/app-journal.ts'
import { decodeMessage } from '../limits/stored-call.ts'
import { dayMs, digest, keptMs } from './journal-records.ts'

const hourMs = 3_600_000
/** Sweeps delete the copies long before this, unless a call needs them. */
const archivedMs = 3_650 * dayMs
/** A call that no longer waits may be running, retrying, or in the list of failures. */
const graceMs = keptMs.failed + dayMs
const [indexPrefix, sweepPrefix] = ['emitted:', 'swept:']
const page = 500

export interface EventValue {
  readonly text: string
  readonly at: Instant
}

const archiveKeyOf = (name: string): string => `archive:${digest(name)}`
const refusalOf = (text: string): string => `refused:${digest(text)}`

/** The index lists the copies of each hour, so that a sweep reads only the old ones. Repeating this changes nothing. */
export async function archiveEvent(
  journal: AppJournal,
  name: string,
  { text, at }: EventValue,
): Promise<void> {
  const key = archiveKeyOf(name)
  const copy = { name: `value:${digest(at, text)}`, value: encodeJson({ text, at }) }
  const index = indexPrefix + Math.floor(at / hourMs)
  await Promise.all([
    journal.write({ key: index, action: 'put', entries: [{ name: key, value: '' }], keepMs: archivedMs }),
    journal.write({ key, action: 'put', entries: [copy], keepMs: archivedMs }),
  ])
}

export async function refuseArchived(journal: AppJournal, name: string, text: string): Promise<void> {
  const key = archiveKeyOf(name)
  if ((await journal.read(key)).entries.length > 0)
    await journal.write({
      key,
      action: 'put',
      entries: [{ name: refusalOf(text), value: '' }],
      keepMs: archivedMs,
    })
}

const listValues = (entries: readonly JournalEntry[]): readonly EventValue[] =>
  entries
    .filter(({ name }) => name.startsWith('value:'))
    .map(({ value }) => decodeJson(value) as unknown as EventValue)

/** Finds the first expired value that a call could have got if it had asked at once. */
export async function findArchived(
  journal: AppJournal,
  name: string,
  startedAt: Instant,
): Promise<(EventValue & { readonly isRefused: boolean }) | undefined> {
  const { entries, now } = await journal.read(archiveKeyOf(name))
  const values = listValues(entries)
    .filter(({ at }) => at + keptMs.event > startedAt && at + keptMs.event <= now)
    .map((value) => ({ ...value, isRefused: entries.some((entry) => entry.name === refusalOf(value.text)) }))
  return values.find(({ isRefused }) => !isRefused) ?? values.at(-1)
}

/**
 * Notes when the oldest waiting call began, and deletes the copies that no call has needed lately. One worker does this
 * each day. A single look could miss a call that is just running, so nothing is deleted without an earlier one.
 */
export async function sweepEvents(journal: AppJournal): Promise<void> {
  const store = await journal.open()
  const hours = (await store.findJournals(indexPrefix)).map((key) => Number(key.slice(indexPrefix.length)))
  if (hours.length === 0) return
  const { now } = await journal.read('clock')
  const note = { key: sweepPrefix + Math.floor(now / dayMs), action: 'put', keepMs: graceMs } as const
  if ((await journal.write({ ...note, entries: [{ name: 'begun', value: '' }] })).added === 0) return
  const oldest = await findOldestStart(store, now)
  await journal.write({ ...note, entries: [{ name: 'oldest', value: String(oldest) }] })
  const looks = (await store.readJournals(await store.findJournals(sweepPrefix)))
    .flatMap(({ entries }) => entries)
    .filter(({ name }) => name === 'oldest')
  if (!looks.some(({ at }) => at <= now - dayMs / 2)) return
  const needlessBefore = Math.min(now - graceMs, ...looks.map(({ value }) => Number(value))) - keptMs.event
  for (const hour of hours)
    if ((hour + 1) * hourMs < needlessBefore) await deleteHour(journal, hour, needlessBefore)
}

async function findOldestStart(store: TaskJournalStore, now: Instant): Promise<Instant> {
  let oldest = now
  for (let after: string | null = ''; after !== null;) {
    const { waits, next } = await store.findWaits('call:', after, page)
    const times = waits.map(({ message }) => {
      const { headers = {} } = decodeMessage((JSON.parse(message) as LineEntry).message)
      return parseIdentity(headers[callHeader], headers['id']).time
    })
    // A call from Python does not say when it was made.
    const journals = await store.readJournals(
      waits.filter((_, index) => times[index] === null).map(({ key }) => key),
    )
    oldest = Math.min(
      oldest,
      ...times.map((time) => time ?? now),
      ...journals.map(({ entries }) => entries[0]?.at ?? now),
    )
    after = next
  }
  return oldest
}

/** A name that was used again stays, and is deleted with the hour of its last value. */
async function deleteHour(journal: AppJournal, hour: number, needlessBefore: Instant): Promise<void> {
  const expire = (key: string): Promise<unknown> =>
    journal.write({ key, action: 'open', run: 'sweep', entries: [], keepMs: 0 })
  const deleteCopy = async ({ name: key }: JournalEntry): Promise<void> => {
    if (listValues((await journal.read(key)).entries).every(({ at }) => at < needlessBefore))
      await expire(key)
  }
  const { entries } = await journal.read(indexPrefix + hour)
  for (let from = 0; from < entries.length; from += page)
    await Promise.all(entries.slice(from, from + page).map(deleteCopy))
  await expire(indexPrefix + hour)
}
