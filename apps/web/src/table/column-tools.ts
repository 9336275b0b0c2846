import { createContext, type ReactNode } from 'react'
import type { TableColumn } from './table-source.ts'

/** The editor's additions to a table. */
export interface ColumnTools {
  readonly isLeading: (name: string) => boolean
  /** Drawn beside the column's name. */
  readonly render: (column: TableColumn, cells: readonly unknown[]) => ReactNode
}

/** Gives the tools for an output port of the selected operator. Null outside of the editor. */
export const ColumnToolsContext = createContext<((port: number) => ColumnTools) | null>(null)

export const putLeadingFirst = <Column extends { readonly name: string }>(
  columns: readonly Column[],
  tools: ColumnTools | undefined,
): readonly Column[] =>
  tools === undefined
    ? columns
    : [
        ...columns.filter(({ name }) => tools.isLeading(name)),
        ...columns.filter(({ name }) => !tools.isLeading(name)),
      ]
