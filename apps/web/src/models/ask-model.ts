import type { PredictionsView } from '@celeriac/contracts/http'
import { api } from '../api/client.ts'
import type { Cell, CellRow } from './signature.ts'

export interface Answer extends PredictionsView {
  /** From the server's receipt of the request to its answer. */
  readonly ms: number | null
}

export interface Question {
  readonly model: string
  /** Null: who serves. */
  readonly version: number | null
  readonly rows: readonly CellRow[] | readonly (readonly Cell[])[]
  /** Of rows that are lists. */
  readonly columns?: readonly string[]
  readonly explain?: boolean
}

/** `queue;dur=20.8, compute;dur=0.1, total;dur=31` → 31 */
export function totalMs(timing: string | null): number | null {
  const total = /(?:^|,)\s*total;dur=([\d.]+)/.exec(timing ?? '')
  return total === null ? null : Number(total[1])
}

export async function askModel({ model, version, rows, columns, explain }: Question): Promise<Answer> {
  let ms: number | null = null
  const answer = await api.predict(
    model,
    // Shown beside the form, so a model that is being loaded may take its time.
    { rows, columns, timeout: 30, ...(explain === true && { explain }) },
    { version: version ?? undefined },
    { onResponse: ({ headers }) => (ms = totalMs(headers.get('server-timing'))) },
  )
  return { ...answer, ms }
}
