import { ApiError } from '../api/client.ts'

export interface RowFault {
  readonly row: number
  readonly column: string
  readonly expected: string
  readonly got: string
}

/** What a model does not take, by row and column (`rows[0].petal_width`). */
export function rowFaults(error: unknown): readonly RowFault[] {
  const fields = error instanceof ApiError ? error.details['fields'] : undefined
  if (!Array.isArray(fields)) return []
  return (fields as readonly Readonly<Record<'path' | 'expected' | 'got', string>>[]).flatMap(
    ({ path, expected, got }) => {
      const place = /^rows\[(\d+)\]\.(.*)$/s.exec(path)
      return place === null ? [] : [{ row: Number(place[1]), column: place[2] ?? '', expected, got }]
    },
  )
}
