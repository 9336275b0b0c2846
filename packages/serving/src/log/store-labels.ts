import type { ArtifactStore } from '@celeriac/artifacts'
import type { LabelReceiptView } from '@celeriac/contracts'
import type { Clock, PredictionLogSettings } from '@celeriac/core'
import { within } from '@celeriac/runtime'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import type { LabelReader } from './label-values.ts'
import { encodeLine, isSampled, longestKey, nameLogFile, readKey, removeLoggedKeys } from './log-files.ts'
import type { LogSpace } from './log-space.ts'
import type { PredictionLog } from './prediction-log.ts'

export interface LabelDeps {
  readonly files: ArtifactStore
  readonly space: Pick<LogSpace, 'reserve'>
  readonly log: Pick<PredictionLog, 'flush'>
  readonly clock: Clock
}

type Rows = readonly (readonly unknown[])[]

export interface GivenLabels {
  readonly model: string
  readonly settings: PredictionLogSettings
  readonly reader: LabelReader
  readonly batches: AsyncIterable<Rows> | Iterable<Rows>
  readonly positions: { readonly key: number; readonly label: number }
}

type Counts = Omit<LabelReceiptView, 'warnings'>

const mostNamed = 20
const mostSearchedKeys = 500_000
const searchPatienceMs = 10_000

function show(cell: unknown): string {
  if (typeof cell !== 'string') return JSON.stringify(cell ?? null).replace(/(?<=^.{60}).+/su, '…')
  return cell.length > 60
    ? `${JSON.stringify(`${cell.slice(0, 60)}…`)} (${cell.length} characters)`
    : JSON.stringify(cell)
}

/** Stores all usable labels in one file. Unknown keys are stored too, because another scheduler may still buffer their rows. */
export async function storeLabels(
  given: GivenLabels,
  { files, space, log, clock }: LabelDeps,
): Promise<LabelReceiptView> {
  const { model, settings, reader, positions } = given
  await space.reserve(0)
  const flushed = log.flush()
  const time = clock.now()
  const keys = new Set<string>()
  const labels = new Map<string, unknown>()
  const conflicting = new Set<string>()
  const counts: Counts = {
    stored: 0,
    empty: 0,
    rejected: 0,
    rejected_rows: [],
    unsampled: 0,
    unknown: null,
    unknown_keys: [],
  }
  const [lowest, highest] = reader.range?.plausible ?? [-Infinity, Infinity]
  const far = { count: 0, examples: [] as string[] }
  let row = 0
  const reject = (key: string | null, problem: string): void => {
    if (counts.rejected++ < mostNamed) counts.rejected_rows.push({ row, key, problem })
  }
  const encodeRow = (cells: readonly unknown[]): string => {
    row++
    const [key, label] = [readKey(cells[positions.key]), reader.read(cells[positions.label])]
    if (label === null) counts.empty++
    else if (key === null)
      reject(
        key,
        `the key ${show(cells[positions.key])} is neither an exact number nor a text of 1 to ${longestKey} characters`,
      )
    else if (label === undefined) reject(key, `${show(cells[positions.label])} is not ${reader.expected}`)
    else {
      counts.stored++
      if (typeof label === 'number' && (label < lowest || label > highest) && far.count++ < 5)
        far.examples.push(`${label} in row ${row} (key ${show(key)})`)
      const unsampled = isSampled(key, settings) ? undefined : true
      if (unsampled) counts.unsampled++
      else if (keys.size <= mostSearchedKeys) keys.add(key)
      if (labels.has(key)) {
        if (labels.get(key) !== label) conflicting.add(key)
      } else if (labels.size < mostSearchedKeys) labels.set(key, label)
      return encodeLine({ key, time, label, unsampled })
    }
    return ''
  }
  await pipeline(
    async function* () {
      for await (const batch of given.batches) yield Buffer.from(batch.map(encodeRow).join(''))
    },
    createGzip(),
    (content: AsyncIterable<Buffer>) => files.upload(nameLogFile(model, time, 'labels-'), content),
  )
  // The labels are safe by now, so a failed search only leaves the count open.
  const searching = flushed
    .then(() => keys.size <= mostSearchedKeys && removeLoggedKeys(files, model, keys))
    .catch(() => false)
  if (await within(searchPatienceMs, searching, clock)) {
    counts.unknown = keys.size
    counts.unknown_keys = [...keys].slice(0, mostNamed)
  }
  // This ends a search that is still running.
  keys.clear()
  const warnings = listWarnings(counts, [...conflicting])
  if (far.count > 0)
    warnings.push(
      `labels far outside the training range of ${reader.range?.min} to ${reader.range?.max}: ${far.count}, such as ${far.examples.join(', ')}; send them again if they are wrong`,
    )
  return { ...counts, warnings }
}

function listWarnings(
  { rejected, rejected_rows: rows, unknown, unknown_keys: keys }: Counts,
  conflicting: readonly string[],
): string[] {
  const warnings = rows.map(
    ({ row, key, problem }) =>
      `row ${row}${key === null ? '' : ` (key ${show(key)})`} was rejected: ${problem}`,
  )
  if (rejected > rows.length) warnings.push(`further rejected rows: ${rejected - rows.length}`)
  if (conflicting.length > 0)
    warnings.push(
      `keys with different labels: ${conflicting.length}, such as ${conflicting.slice(0, 5).map(show).join(', ')}; the last row takes precedence, so check the key column`,
    )
  if (unknown === null)
    warnings.push('not all keys could be looked up now; monitor_model reports the unknown ones')
  else if (unknown > 0)
    warnings.push(
      `keys without a logged prediction: ${unknown}, such as ${keys.slice(0, 5).map(show).join(', ')}; check their spelling and leading zeros`,
    )
  return warnings
}
