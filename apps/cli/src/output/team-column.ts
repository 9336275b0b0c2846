import type { Column } from './table.ts'

const teamOf = (row: { readonly team?: string }): string => row.team ?? ''

/** The server names owners only if there are several teams, and only then do tables show them. */
export const teamColumn = (rows: readonly object[]): Column<object>[] =>
  rows.some((row) => teamOf(row) !== '') ? [{ title: 'team', value: teamOf }] : []
