import type { TableSort } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { Condition } from './cells.ts'
import type { RowSelection, TableSource } from './table-source.ts'

export const pageRows = 50

interface Position {
  readonly sort: TableSort | null
  readonly filters: readonly Condition[]
  readonly offset: number
  /** The offsets of the pages that led here. Pages of very long rows are shorter. */
  readonly trail: readonly number[]
}

interface RowsPage {
  readonly columns: readonly string[]
  readonly rows: readonly (readonly unknown[])[]
  readonly offset: number
  readonly total: number
}

export type TableRows = ReturnType<typeof useTableRows>

/** The order, filters and page that the user has chosen, and their rows. */
export function useTableRows(source: TableSource) {
  const [position, setPosition] = useState<Position>({ sort: null, filters: [], offset: 0, trail: [] })
  const [previous, setPrevious] = useState<RowsPage>()
  const { sort, filters, offset } = position
  const selection: RowSelection = {
    ...(sort !== null && { sort: JSON.stringify([sort]) }),
    ...(filters.length > 0 && { filter: JSON.stringify(filters) }),
  }
  const isPlain = sort === null && filters.length === 0
  const query = useQuery({
    queryKey: ['rows', source.key, selection, offset],
    queryFn: ({ signal }) => source.readRows({ ...selection, offset, limit: pageRows }, signal),
    enabled: !isPlain || isPreviewCut(source, offset),
    staleTime: Infinity,
    retry: false,
  })
  const current = query.data ?? (isPlain ? previewPageOf(source, offset) : undefined)
  // The previous rows stay while the next load. After a failure they would pass for the result.
  const page = current ?? (query.isError ? undefined : previous)
  return {
    ...position,
    selection,
    page,
    /** Null until the server has counted them. */
    matching: current?.total ?? (filters.length === 0 ? source.total : null),
    isLoading: current === undefined && !query.isError,
    error: query.error,
    retry: (): void => void query.refetch(),
    change: (changes: Partial<Position>): void => {
      setPrevious(page)
      setPosition({ ...position, offset: 0, trail: [], ...changes })
    },
  }
}

function previewPageOf({ columns, preview = [], total }: TableSource, offset: number): RowsPage | undefined {
  if (preview.length <= offset && total !== 0) return undefined
  const rows = preview.slice(offset, offset + pageRows)
  return { columns: columns.map(({ name }) => name), rows, offset, total: total ?? preview.length }
}

/** The preview of a wide table has fewer rows, and every preview shortens long text. */
function isPreviewCut({ preview, total }: TableSource, offset: number): boolean {
  if (preview === undefined) return false
  if (total === null || preview.length < Math.min(offset + pageRows, total)) return true
  return preview
    .slice(offset, offset + pageRows)
    .flat()
    .some((cell) => typeof cell === 'string' && cell.endsWith('…'))
}
