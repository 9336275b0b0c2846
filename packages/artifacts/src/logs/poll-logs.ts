/** Keeps only the latest log of an operator that polls. Python's `poll_logs.py` is its twin. */
import type { AttemptKey, ArtifactLayout } from '../artifact-layout.ts'
import { listSegments, logAt, segmentFolder } from './log-segments.ts'

/** The last line of a poll's log is a system line that starts with this. */
export const pollMark = 'not yet: '

/** Holds the line of the longest note, even if JSON escapes every character. */
const tailBytes = 32 * 1024

/** Deletes the log and the job folder of the attempt before `key`, if that was a poll. Those of a failure stay. */
export async function deletePreviousPoll(layout: ArtifactLayout, key: AttemptKey): Promise<void> {
  if (key.attempt <= 1) return
  const previous = { ...key, attempt: key.attempt - 1 }
  const log = logAt(layout.logUri(previous))
  const segments = await listSegments(log)
  const last = segments.at(-1)
  if (last === undefined || last.end === last.start) return
  const length = Math.min(last.end - last.start, tailBytes)
  const tail = await log.store.get(last.key, { start: last.end - last.start - length, length })
  if (!isPollLine(tail?.toString().trimEnd().split('\n').at(-1) ?? '')) return
  await log.store.delete(`${previous.attempt}.job`)
  if (segments.length > 1) await log.store.delete(segmentFolder(log.key))
  await log.store.deleteObjects([log.key])
}

function isPollLine(line: string): boolean {
  try {
    const { stream, text } = JSON.parse(line) as { readonly stream: string; readonly text: string }
    return stream === 'system' && text.startsWith(pollMark)
  } catch {
    return false // A worker died while it wrote this line.
  }
}
