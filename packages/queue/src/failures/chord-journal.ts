/**
 * The journal of a chord with a failed member. It gets the entry `ended` when all members have ended, and one for each
 * retried member that succeeds. They come in any order, and the writer of the last one calls the body. That writer comes to
 * the same answer when its call is redelivered.
 */
import { decodeJson, encodeJson, type ChordPart, type CompletedChord, type TaskValue } from '@celeriac/celery'
import type { Instant, JournalEntry } from '@celeriac/core'
import type { AppJournal } from '../journal/app-journal.ts'
import { chordResultsTask, failureBounds, putEntry, toKey } from './stored-failure.ts'

export type ChordResults = Pick<CompletedChord, 'parts' | 'header'>

/** `open`: no end is noted. `waiting`: another writer calls the body. `lost`: a result that the body needs is not kept. */
type Progress = ChordResults | 'open' | 'waiting' | 'lost'

const mostCharacters = 4_194_304

const toResultName = (partId: string): string => `result:${toKey(partId)}`
const toCauseName = (partId: string): string => `cause:${toKey(partId)}`
const encode = (value: TaskValue | object): string => encodeJson(value, { nonFinite: 'write' })

export class ChordJournal {
  readonly #journal: AppJournal
  readonly #key: string

  constructor(journal: AppJournal, groupId: string) {
    this.#journal = journal
    this.#key = `chord:${toKey(groupId)}`
  }

  /** Notes the end of the header. Errors and private results are not kept, because nothing could mask them. */
  async end({ parts, header }: ChordResults, isPrivate: boolean, now: Instant): Promise<Progress> {
    const key = this.#key
    const value = encode({
      parts: parts.map((part) => (part.state === 'SUCCESS' ? part : { ...part, result: null })),
      header,
    })
    const isKept =
      !isPrivate && value.length <= mostCharacters && parts.every(({ state }) => state !== 'REVOKED')
    const results = { key, callId: key, task: chordResultsTask, at: Math.floor(now), value }
    if (isKept) await (await this.#journal.open()).addFailures([results], failureBounds)
    return this.#add('ended', isKept ? String(parts.filter(({ state }) => state !== 'SUCCESS').length) : '')
  }

  /** Notes the result that makes up for a failed part. */
  addResult(partId: string, result: TaskValue, isPrivate: boolean): Promise<Progress> {
    return this.#add(toResultName(partId), isPrivate ? '' : encode(result))
  }

  /** Notes the call that failed, if the part is that of a later step of its chain. */
  async addCause(partId: string, callId: string): Promise<void> {
    await putEntry(this.#journal, this.#key, toCauseName(partId), callId)
  }

  async findCauses(partIds: readonly string[]): Promise<readonly string[]> {
    const values = toValues((await this.#journal.read(this.#key)).entries)
    return partIds.map((id) => values.get(toCauseName(id)) ?? id)
  }

  async #add(name: string, value: string): Promise<Progress> {
    await putEntry(this.#journal, this.#key, name, value)
    const entries = (await this.#journal.read(this.#key)).entries.filter(
      (each) => !each.name.startsWith('cause:'),
    )
    const values = toValues(entries)
    if (entries.some((each) => each.value === '')) return 'lost'
    if (!values.has('ended')) return 'open'
    if (entries.at(-1)?.name !== name || entries.length <= Number(values.get('ended'))) return 'waiting'
    const [stored] = await (await this.#journal.open()).listFailures({ callId: this.#key, limit: 1 })
    if (stored === undefined) return 'lost'
    const { parts: before, header } = decodeJson(stored.value) as unknown as ChordResults
    const parts = before.map((part): ChordPart => {
      const text = part.state === 'SUCCESS' ? undefined : values.get(toResultName(part.taskId))
      return text === undefined ? part : { ...part, state: 'SUCCESS', result: decodeJson(text) }
    })
    return parts.every(({ state }) => state === 'SUCCESS') ? { parts, header } : 'waiting'
  }
}

const toValues = (entries: readonly JournalEntry[]): ReadonlyMap<string, string> =>
  new Map(entries.map(({ name, value }) => [name, value]))
