/**
 * The files of prediction logs. All are gzipped JSON lines below `predictions/MODEL/DAY/`, and never change:
 *
 *   TIME-ID.jsonl.gz          {"key", "time", "version", "answer", "inputs"?}
 *   labels-TIME-ID.jsonl.gz   {"key", "time", "label", "unsampled"?}, on the day of their arrival
 *
 * Times are milliseconds since the epoch. `celeriac/data/prediction_log.py` joins the two.
 */
import { predictionsFolder, type ArtifactStore } from '@celeriac/artifacts'
import type { Instant, ModelMonitoring, PredictionLogSettings } from '@celeriac/core'
import { randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { placeOf } from '../gateway/choose-side.ts'

export const dayMs = 86_400_000
export const longestKey = 200
/** A search takes a few seconds at most. Opening a file counts as `fileBytes`. */
const search = { bytes: 64 * 1024 ** 2, fileBytes: 64 * 1024 }

export const nameLogFile = (model: string, at: Instant, prefix: '' | 'labels-' = ''): string =>
  `${predictionsFolder}/${model}/${new Date(at).toISOString().slice(0, 10)}/${prefix}${at}-${randomUUID()}.jsonl.gz`

/** 7, 7.0, "7" and "7.0" are one key, and "007" is another. Accents are composed. A number that has lost digits is none. */
export function readKey(cell: unknown): string | null {
  if (typeof cell === 'number') return Math.abs(cell) <= Number.MAX_SAFE_INTEGER ? String(cell) : null
  if (typeof cell !== 'string' || cell.length > longestKey) return null
  return (
    cell
      .trim()
      .normalize()
      .replace(/^(-?(?:0|[1-9]\d*))\.0+$/, '$1') || null
  )
}

export const isSampled = (key: string, { sample }: PredictionLogSettings): boolean =>
  sample >= 1 || placeOf(key) < sample

/** Half of a surrogate pair is replaced, because DuckDB would refuse the whole file for it. */
export function encodeLine(entry: { readonly key: string; readonly [field: string]: unknown }): string {
  const line = `${JSON.stringify(entry)}\n`
  return line.includes('\\ud')
    ? line.replaceAll(/(\\\\)|\\ud[89a-f]../g, (_, kept?: string) => kept ?? '\ufffd')
    : line
}

/** Deletes from `keys` those that were logged, newest first. Returns false if it gave up before the end. */
export async function removeLoggedKeys(
  files: ArtifactStore,
  model: string,
  keys: Set<string>,
): Promise<boolean> {
  let budget = search.bytes
  const scan = async (chunks: AsyncIterable<string>): Promise<void> => {
    let rest = ''
    for await (const chunk of chunks) {
      budget -= chunk.length
      const lines = (rest + chunk).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines)
        keys.delete(JSON.parse(line.slice('{"key":'.length, line.indexOf(',"time":'))) as string)
    }
  }
  for (const day of await listNewestFirst(files, `${predictionsFolder}/${model}`))
    for (const file of await listNewestFirst(files, day)) {
      if (keys.size === 0 || budget <= 0) return keys.size === 0
      budget -= search.fileBytes
      await pipeline(Readable.from(files.stream(file)), createGunzip().setEncoding('utf8'), scan)
    }
  return true
}

/** Lists days or files of predictions. Labels and unfinished files do not begin with a digit. */
async function listNewestFirst(files: ArtifactStore, folder: string): Promise<string[]> {
  const keys: string[] = []
  for await (const { key, name } of files.list(folder)) if (/^\d/.test(name)) keys.push(key)
  return keys.toSorted().toReversed()
}

/** Yields the folders of expired days. A log that this database does not know stays, because the store may be shared. */
export async function* findExpiredLogDays(
  files: ArtifactStore,
  store: Pick<ModelMonitoring, 'findPredictionLog'>,
  now: Instant,
): AsyncGenerator<string> {
  for await (const model of files.list(predictionsFolder)) {
    const settings = await store.findPredictionLog(model.name)
    if (settings === null) continue
    for (const day of (await listNewestFirst(files, model.key)).toReversed())
      if (Date.parse(day.slice(-10)) + (settings.keepDays + 1) * dayMs <= now) yield day
  }
}
