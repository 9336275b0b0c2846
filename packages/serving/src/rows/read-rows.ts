/**
 * The body of a request for predictions, from its bytes to rows as a worker takes them. All of it grows with the body, and
 * none of it needs the rest of the process: large bodies are read by a thread of their own (`row-reader.ts`).
 */
import {
  isPlainPredictBody,
  mlflowBodySchema,
  mlflowFormats,
  predictBodySchema,
  v2InferBodySchema,
  type GivenRow,
  type MlflowBody,
  type PredictBody,
  type V2InferBody,
} from '@celeriac/contracts'
import { checkInput, decodeUtf8 } from '@celeriac/runtime/http'
import { InputCounter, type WatchedSignature } from '../drift/input-histograms.ts'
import { inspectRows, type RowTexts } from './checked-rows.ts'
import { parseLenientJson, parseRowsJson } from './lenient-json.ts'
import { csvRows } from './csv-rows.ts'
import { invocationRows } from './invocation-rows.ts'
import { Problems } from './problems.ts'
import { rowsOfTensors } from './rows-of-tensors.ts'
import { readTensors } from './tensors.ts'

export type BodyFormat = 'rows' | 'invocation' | 'csv' | 'tensors'

export interface RowsJob {
  readonly format: BodyFormat
  readonly bytes: Uint8Array
  /** Of the JSON at the start; what follows are tensors in binary. */
  readonly jsonBytes: number
  readonly signature: Pick<WatchedSignature, 'inputs' | 'histograms'>
  /** The key column of the prediction log. */
  readonly key?: string | null
}

/** What a body says beside its rows. */
export type BodyHead = Omit<PredictBody, 'rows' | 'columns'> &
  Pick<MlflowBody, 'params'> &
  Omit<V2InferBody, 'inputs'>

export interface ReadBody extends RowTexts {
  readonly head: BodyHead
}

/** Throws VALIDATION_BODY_INVALID, VALIDATION_ROW_INVALID. */
export function readRows(job: RowsJob): ReadBody {
  const { head, rows, columns } = openBody(job)
  const { rows: checked, ...facts } = inspectRows(job.signature, rows, columns, job.key)
  return {
    head,
    texts: checked.map((row) => JSON.stringify(row)),
    ...facts,
    ...(job.signature.histograms && {
      inputCounts: new InputCounter(job.signature.histograms).count(checked),
    }),
  }
}

interface OpenedBody {
  readonly head: BodyHead
  readonly rows: readonly GivenRow[]
  readonly columns: readonly string[] | null
}

function openBody({ format, bytes, jsonBytes, signature, key }: RowsJob): OpenedBody {
  switch (format) {
    case 'rows': {
      const { rows, columns = null, ...head } = predictBodyOf(bytes)
      return { head, rows, columns }
    }
    case 'invocation': {
      const body = invocationOf(bytes)
      return { head: { params: body.params }, ...invocationRows(body, signature.inputs) }
    }
    case 'csv':
      return { head: {}, ...csvRows(decodeUtf8(bytes), signature) }
    case 'tensors': {
      const { inputs, ...head } = inferRequestOf(bytes.subarray(0, jsonBytes))
      const problems = new Problems()
      const tensors = readTensors(
        inputs,
        Buffer.from(bytes.buffer, bytes.byteOffset + jsonBytes, bytes.length - jsonBytes),
        problems,
      )
      problems.throwIfAny('the tensors cannot be read')
      const found = rowsOfTensors(tensors, signature, problems, key)
      problems.throwIfAny('the tensors do not match the model')
      return { head, ...found }
    }
  }
}

/** Our own JSON. */
export const predictBodyOf = (bytes: Uint8Array): PredictBody =>
  parseRowsJson<PredictBody>(bytes, ['rows'], (value) =>
    // The schema itself would take longer than the prediction.
    isPlainPredictBody(value) ? (value as PredictBody) : checkInput(predictBodySchema, value, 'body'),
  )

export const invocationOf = (bytes: Uint8Array): MlflowBody =>
  parseRowsJson<MlflowBody>(bytes, mlflowFormats, (value) => checkInput(mlflowBodySchema, value, 'body'))

export const inferRequestOf = (bytes: Uint8Array): V2InferBody =>
  checkInput(v2InferBodySchema, parseLenientJson(bytes), 'body')
