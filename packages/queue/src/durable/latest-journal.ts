import type { JournalContents } from '@celeriac/core'
import type { AppJournal } from '../journal/app-journal.ts'

/** Reads the journal of the call that has begun last, among those whose keys have this prefix. */
export async function readLatestJournal(
  journal: AppJournal,
  prefix: string,
): Promise<JournalContents | undefined> {
  const store = await journal.open()
  // A call that keeps replacing itself leaves a journal each time. Their keys differ only in the last nine digits.
  const keys = new Map((await store.findJournals(prefix)).map((key) => [key.slice(0, -9), key]))
  const found = await Promise.all([...keys.values()].map((key) => journal.read(key)))
  return found.sort((left, right) => (left.entries[0]?.at ?? 0) - (right.entries[0]?.at ?? 0)).at(-1)
}
