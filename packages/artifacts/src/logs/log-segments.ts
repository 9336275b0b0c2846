/**
 * Object stores cannot append, so a log there is a chain of segments of whole lines. The first is `<attempt>.log.jsonl`,
 * as on a disk. The others are `<attempt>.log/<offset>.jsonl`, named after their first byte in the log. Any store can hold
 * both forms, so a log stays readable when its keys are copied between a disk and a bucket.
 */
import { fileUrlOf } from '../artifact-layout.ts'
import { objectAt, type StoredObject } from '../references.ts'

export interface Segment {
  readonly key: string
  readonly start: number
  readonly end: number
}

const segmentName = /\.log\/(\d{12})\.jsonl$/

const logUrlOf = (urlOrPath: string): string =>
  /^\w+:\/\//.test(urlOrPath) ? urlOrPath : fileUrlOf(urlOrPath)

export const logAt = (urlOrPath: string): StoredObject => objectAt(logUrlOf(urlOrPath))

export const segmentFolder = (logKey: string): string => `${logKey.replace(/(\.log)?(\.jsonl)?$/, '')}.log`

export const segmentKey = (logKey: string, start: number): string =>
  `${segmentFolder(logKey)}/${String(start).padStart(12, '0')}.jsonl`

/** The segments in order, without those that a joined one covers. A log that was never written has none. */
export async function listSegments({ store, key }: StoredObject): Promise<readonly Segment[]> {
  const found: Segment[] = []
  for await (const object of store.listObjects(segmentFolder(key))) {
    const start = Number(segmentName.exec(object.key)?.[1])
    if (!Number.isNaN(start)) found.push({ key: object.key, start, end: start + object.bytes })
  }
  // Look at the first segment last: a join lengthens it before it deletes the others.
  const first = await store.head(key)
  const segments: Segment[] = first?.isFolder === false ? [{ key, start: 0, end: first.bytes }] : []
  for (const segment of found.toSorted((a, b) => a.start - b.start))
    if (segment.start >= endOf(segments)) segments.push(segment)
  return segments
}

export const endOf = (segments: readonly Segment[]): number => segments.at(-1)?.end ?? 0
