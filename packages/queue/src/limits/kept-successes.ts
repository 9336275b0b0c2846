/**
 * A failed debounced call can be retried weeks later, and must not overwrite a newer value then. So a key that has had a
 * failure gets a second record, which keeps its newest success. The key's own record is still deleted after minutes.
 * A unique key keeps only the successes of retries.
 */
import type { KeyRecords } from './key-records.ts'
import { madeAtOf, type EndedRun, type KeyState, type Run } from './key-state.ts'
import type { MergeLimit } from './task-limits.ts'

/** The history keeps failures this long by default, which is longer than the failure list does. */
const retriableMs = 30 * 86_400_000
const longestKeptText = 1_024

const toKeptLimit = (limit: MergeLimit): MergeLimit => ({ ...limit, key: `${limit.key}:kept` })

async function readLast(records: KeyRecords, limit: MergeLimit): Promise<EndedRun | null> {
  return (await records.update(limit, (state) => ({ state }))).state.last
}

export const readKeptSuccess = (records: KeyRecords, limit: MergeLimit): Promise<EndedRun | null> =>
  readLast(records, toKeptLimit(limit))

function addSuccess(state: KeyState, run: EndedRun | null): KeyState {
  if (run?.isSuccess !== true || (state.last !== null && madeAtOf(state.last) > madeAtOf(run))) return state
  const isDropped = run.isPrivate === true || run.text.length > longestKeptText
  return { ...state, last: isDropped ? { ...run, text: 'null', isDropped } : run }
}

/** Begins to keep the key's successes, with the latest one. It must come before the failure replaces that one. */
export async function startKeeping(records: KeyRecords, limit: MergeLimit): Promise<void> {
  const last = await readLast(records, limit)
  await records.update(toKeptLimit(limit), (state, now) => ({
    state: { ...addSuccess(state, last), keepUntil: now + retriableMs },
  }))
}

/** Writes nothing for a debounced key without failures. */
export async function keepSuccess(
  records: KeyRecords,
  limit: MergeLimit,
  run: Omit<EndedRun, 'endedAt'>,
): Promise<void> {
  await records.update(toKeptLimit(limit), (state, now) => {
    const keepUntil = limit.kind === 'unique' ? now + retriableMs : state.keepUntil
    return {
      state: keepUntil === undefined ? state : addSuccess({ ...state, keepUntil }, { ...run, endedAt: now }),
    }
  })
}

/** A replacement's end is never known here, so it counts as a success without a result. Never rejects. */
export async function keepReplaced(records: KeyRecords, limit: MergeLimit, run: Run): Promise<void> {
  const outcome = { isSuccess: true, text: 'null', isDropped: true }
  if (limit.kind === 'debounce')
    await keepSuccess(records, limit, { ...run, ...outcome }).catch(() => undefined)
}
