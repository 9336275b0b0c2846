import type { Instant } from '@celeriac/core'
import { isDeepStrictEqual } from 'node:util'
import type { WatchedSignature } from '../drift/input-histograms.ts'
import type { PredictQuery, PredictService } from '../gateway/predict-service.ts'
import { LargeBody } from './large-body.ts'
import type { BodyHead, ReadBody } from '../rows/read-rows.ts'
import type { RowReader } from '../rows/row-reader.ts'

export interface BodyPlace {
  readonly address: Pick<PredictQuery, 'name' | 'version' | 'alias'>
  /** When nobody waits any more, as far as is known before the body is read. */
  readonly deadlineAt: Instant
}

/** What a body asks, in the words of a query, and what else it says. */
export interface AskedRows {
  readonly head: BodyHead
  readonly asked: Pick<PredictQuery, 'rows' | 'columns' | 'rowsFor'>
}

/** The rows of a body: of a small one at once by `readSmall`, of a large one beside the event loop. */
export function openBody<Body>(
  body: Body | LargeBody<Body>,
  readSmall: (small: Body) => AskedRows | Promise<AskedRows>,
  place: BodyPlace,
  predictions: Pick<PredictService, 'describe' | 'rowReader'>,
): AskedRows | Promise<AskedRows> {
  if (!(body instanceof LargeBody)) return readSmall(body)
  const { rowReader } = predictions
  if (rowReader === undefined) return readSmall(body.parse())
  return readLarge(body, place, predictions, rowReader)
}

/**
 * Reads a large body for the model that will probably answer. Another version with the same inputs takes the same rows;
 * for one with other inputs, or with drift bins of its own, the body is read again. Throws what {@link RowReader.read} and `describe` throw.
 */
async function readLarge(
  { format, bytes, jsonBytes }: LargeBody<unknown>,
  { address, deadlineAt }: BodyPlace,
  predictions: Pick<PredictService, 'describe'>,
  rowReader: Pick<RowReader, 'read'>,
): Promise<AskedRows> {
  const { signature, key = null } = await predictions.describe(address)
  const read = ({ inputs, histograms }: WatchedSignature): Promise<ReadBody> =>
    rowReader.read(
      { format, bytes, jsonBytes, key, signature: { inputs, ...(histograms && { histograms }) } },
      deadlineAt,
    )
  const first = await read(signature)
  const rowsFor: PredictQuery['rowsFor'] = async (wanted) =>
    canShareRows(wanted, signature, first) ? first : read(wanted)
  return { head: first.head, asked: { rows: [], columns: null, rowsFor } }
}

/** Warnings depend on the histograms. A version without any must not inherit those of another. */
const canShareRows = (wanted: WatchedSignature, read: WatchedSignature, { warnings }: ReadBody): boolean =>
  ((wanted.histograms === undefined && warnings === undefined) || wanted.histograms === read.histograms) &&
  isDeepStrictEqual(wanted.inputs, read.inputs)
